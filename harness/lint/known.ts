// What rules know about the cluster that a file belongs to, and remedies that depend on it.
import type { Description, DistributionName } from '../domain/description.ts';
import { isHealthSecret, timerOf } from '../domain/facts.ts';
import type { Known, Snapshot } from '../domain/snapshot.ts';

/** Their apiservers run with --anonymous-auth=false, and their certificates contain 127.0.0.1. */
const CLOSED: readonly DistributionName[] = ['RKE2', 'k3s', 'k0s', 'Talos'];
export const CLOSED_NAMES = 'RKE2, k3s, k0s and Talos';
/** Of RKE2, k3s and kubespray. */
export const LONG_ELECTION_MS = 5_000;

export function knownIn({ known, design }: Snapshot): Known {
  return known ?? (design ? knownFrom(design) : {});
}

export function knownFrom(description: Description): Known {
  return {
    distribution: description.cluster.distribution,
    isHealthPublic: !isHealthSecret(description),
    electionMs: timerOf(description, 'etcdElection')?.value,
    apiPort: description.cluster.apiPort,
  };
}

/** By its defaults. */
export function knownOf(distribution: DistributionName | undefined): Known {
  if (distribution === undefined) return {};
  const isLong = ['RKE2', 'k3s', 'kubespray'].includes(distribution);
  return {
    distribution,
    isHealthPublic: !CLOSED.includes(distribution),
    electionMs: isLong ? LONG_ELECTION_MS : undefined,
  };
}

/**
 * Completes a remedy that makes a check request /readyz.
 * @param certificate how the program presents a client certificate
 */
export function withCondition(
  remedy: string,
  certificate: string,
  { isHealthPublic, distribution }: Known,
): string {
  if (isHealthPublic) return remedy;
  if (isHealthPublic === false)
    return `${remedy}, together with a client certificate (${certificate}): ${distribution ?? 'this cluster'} answers 401 without one`;
  return `${remedy}. If the apiservers answer 401 without credentials, as in ${CLOSED_NAMES}, every check then fails unless you also add a client certificate (${certificate})`;
}

/** What Kubernetes allows clients without credentials to read: ClusterRole system:public-info-viewer. */
export function isPublicPath(path: string): boolean {
  return /^\/(healthz|livez|readyz|version\/?)(\?|$)/.test(path);
}

export const IS_HEALTH_PUBLIC = `whether the apiservers answer health checks without credentials; ${CLOSED_NAMES} do not`;

/** Of a check. The lease of controller-manager and scheduler: until then, none of them has to be replaced. */
export const SLOW_CHECK_MS = 15_000;
