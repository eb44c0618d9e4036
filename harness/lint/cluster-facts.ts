// The facts that rules know about the cluster that a file belongs to, and the remedies that depend on those facts.
import { findApiBackends } from '../config/haproxy/api-backends.ts';
import { isStandardToolCommand } from '../config/keepalived/keepalived-scripts.ts';
import { type Description, type DistributionName, vipCandidateHosts } from '../domain/description.ts';
import { endpointBalancerHosts, endpointHostOf } from '../domain/endpoint.ts';
import { healthNeedsClientCertificate, clusterTimerOf } from '../domain/facts.ts';
import { API_PORT } from '../domain/ports.ts';
import { type KnownClusterFacts, type Snapshot, valueIfRead } from '../domain/snapshot.ts';
import type { TrackScript, VrrpInstance } from '../domain/vrrp.ts';

/** These distributions run their apiservers with --anonymous-auth=false, and with certificates that contain 127.0.0.1. */
const NO_ANONYMOUS_DISTRIBUTIONS: readonly DistributionName[] = ['RKE2', 'k3s', 'k0s', 'Talos'];
export const NO_ANONYMOUS_DISTRIBUTIONS_TEXT = 'RKE2, k3s, k0s and Talos';
/** etcd's election timeout in RKE2, k3s and kubespray. */
export const LONG_ETCD_ELECTION_TIMEOUT_MS = 5_000;

export function clusterFactsOfSnapshot({ known, design }: Snapshot): KnownClusterFacts {
  return known ?? (design ? clusterFactsOfDescription(design) : {});
}

/** Without a description, a balancer that listens on the apiservers' port of every address shows that no apiserver shares its host. */
export function hasSeparateBalancers({ design, balancers = [] }: Snapshot): boolean {
  if (design) {
    const holders = vipCandidateHosts(design);
    return holders.length > 0 && holders.every(({ roles }) => !roles.includes('master'));
  }
  return findApiBackends(valueIfRead(balancers) ?? []).some(({ backend: { frontends, servers } }) =>
    frontends
      .flatMap(({ binds }) => binds)
      .some(({ address, port }) => address === '' && servers.every((one) => (one.port ?? port) === port)),
  );
}

export function clusterFactsOfDescription(description: Description): KnownClusterFacts {
  return {
    distribution: description.cluster.distribution,
    isHealthPublic: !healthNeedsClientCertificate(description),
    electionMs: clusterTimerOf(description, 'etcdElection')?.value,
    apiPort: description.cluster.apiPort,
  };
}

/** A topology also knows the addresses that the rules for files compare with. */
export function clusterFactsOfTopology(
  topology: Description,
  vrrp: readonly VrrpInstance[] = [],
): KnownClusterFacts {
  return {
    ...clusterFactsOfDescription(topology),
    balancerPort: topology.cluster.balancer?.port,
    isApiserverUnchecked: isApiserverUnchecked(vrrp, topology.cluster.apiPort),
    distribution: 'kubeadm',
    vips: endpointHostOf(topology)?.roles.includes('master')
      ? []
      : [topology.vip.address, ...(topology.cluster.endpointName ? [topology.cluster.endpointName] : [])],
    holderAddresses: endpointBalancerHosts(topology).map(({ address }) => address),
  };
}

export function isApiserverUnchecked(vrrp: readonly VrrpInstance[], apiPort = API_PORT): boolean {
  const scripts = vrrp.flatMap(({ trackScripts }) => trackScripts);
  const isElsewhere = ({ command, content }: TrackScript): boolean =>
    (content !== undefined || isStandardToolCommand(command)) &&
    !new RegExp(`\\b${apiPort}\\b|apiserver\\b(?![\\w.-]*\\.sh)`).test(`${command}\n${content ?? ''}`);
  return scripts.length > 0 && scripts.every(isElsewhere);
}

/** Returns the facts that follow from a distribution's default settings. */
export function clusterFactsOfDistribution(distribution: DistributionName | undefined): KnownClusterFacts {
  if (distribution === undefined) return {};
  const isLong = ['RKE2', 'k3s', 'kubespray'].includes(distribution);
  return {
    distribution,
    isHealthPublic: !NO_ANONYMOUS_DISTRIBUTIONS.includes(distribution),
    electionMs: isLong ? LONG_ETCD_ELECTION_TIMEOUT_MS : undefined,
  };
}

/**
 * Adds advice about a client certificate to a remedy that requests /readyz, unless the health endpoints are known to be public.
 * @param certificate how to make the checking program present a client certificate
 */
export function withClientCertificateAdvice(
  remedy: string,
  certificate: string,
  { isHealthPublic, distribution }: KnownClusterFacts,
): string {
  if (isHealthPublic) return remedy;
  if (isHealthPublic === false)
    return `${remedy}, together with a client certificate (${certificate}): ${distribution ?? 'this cluster'} answers 401 without one`;
  return `${remedy}. If the apiservers answer 401 without credentials, as in ${NO_ANONYMOUS_DISTRIBUTIONS_TEXT}, every check then fails unless you also add a client certificate (${certificate})`;
}

/** Whether Kubernetes lets clients without credentials read this path (ClusterRole system:public-info-viewer). */
export function isPublicPath(path: string): boolean {
  return /^\/(healthz|livez|readyz|version\/?)(\?|$)/.test(path);
}

export const HEALTH_ACCESS_UNKNOWN_TEXT = `whether the apiservers answer health checks without credentials; ${NO_ANONYMOUS_DISTRIBUTIONS_TEXT} do not`;

/**
 * A check is slow if it needs longer than the lease of controller-manager and scheduler. After a shorter outage, neither has to be
 * replaced.
 */
export const SLOW_CHECK_THRESHOLD_MS = 15_000;
