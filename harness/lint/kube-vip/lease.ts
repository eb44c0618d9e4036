// Finds kube-vip lease settings that leave the VIP on two hosts, on no host, or on a host whose apiserver has failed.
import type { KubeVipApiRoute } from '../../config/kube-vip/api-route.ts';
import { type PartialKubeVipTimes, LEASE_TIME_VARIABLES } from '../../config/kube-vip/settings.ts';
import type { Description } from '../../domain/description.ts';
import type { LintFinding, Severity } from '../../domain/finding.ts';
import { maxVipReleaseTimeS, findInvalidLeaseTime } from '../../domain/kube-vip.ts';
import type { KnownClusterFacts } from '../../domain/snapshot.ts';
import {
  recommendedLeaseTimes,
  DEFAULT_ETCD_ELECTION_MS,
  describeLocalApiserverSettings,
} from '../../model/kube-vip-settings.ts';
import { etcdRequestTimeoutMs } from '../../model/timers.ts';
import {
  NO_ANONYMOUS_DISTRIBUTIONS_TEXT,
  clusterFactsOfDescription,
  LONG_ETCD_ELECTION_TIMEOUT_MS,
} from '../cluster-facts.ts';
import { defineRuleSet, weaknessRule } from '../rule.ts';
import { kubeVipDoesNotStartFinding } from './start.ts';

export const KUBE_VIP_LEASE_RULES = defineRuleSet({
  subject: 'kube-vip',
  needs: ['design'],
  rules: {
    'kube-vip-keeps-lease': weaknessRule(
      'kube-vip renews its lease through any apiserver, so the VIP stays on a host whose apiserver has failed.',
      'Let it use the apiserver of its own host.',
    ),
    'kube-vip-releases-late': weaknessRule(
      'A holder that is cut off keeps the VIP after its lease has expired.',
      'Make the lease longer than twice the renew deadline.',
    ),
    'kube-vip-misses-renewal': weaknessRule(
      'An election of etcd can take longer than the renew deadline.',
      'Raise the renew deadline and the lease.',
    ),
  },
  borrows: ['kube-vip-does-not-start'],
  check: ({ design, access }) => {
    const { lease } = design.cluster.vip;
    if (!lease || lease.isGuess) return [];
    if (!access) return lintKubeVipLease(design, 'vip');
    return {
      findings: lintKubeVipLease(design, lease.from ?? 'kube-vip'),
      checked: [`lease of ${lease.durationS} s`],
    };
  },
});

const ADD_HOST_ALIAS_REMEDY = 'give the pod the host alias kubernetes for 127.0.0.1';
const MOUNT_KUBECONFIG_REMEDY = `mount the administrator's kubeconfig at /etc/kubernetes/admin.conf, and ${ADD_HOST_ALIAS_REMEDY}`;

/** Checks the lease in the description of a planned or running cluster. */
function lintKubeVipLease(description: Description, where: string): readonly LintFinding[] {
  const lease = description.cluster.vip.lease;
  const known = clusterFactsOfDescription(description);
  const way = { through: 'service', variable: 'KUBERNETES_SERVICE_HOST', because: '' } as const;
  const throughService = lease?.isThroughService
    ? lintKubeVipApiRoute(way, where, { ...known, port: description.cluster.apiPort })
    : [];
  return [...throughService, ...lintLeaseTimes(lease ?? {}, where, known)];
}

export function lintKubeVipApiRoute(
  { through, variable, because }: KubeVipApiRoute,
  where: string,
  known: KnownClusterFacts & { readonly port: number },
): readonly LintFinding[] {
  const remedy = apiRouteRemedy(variable, known.port);
  const findingsWith = (
    id: string,
    severity: Severity,
    what: string,
    consequence: string,
    instead = remedy,
  ): LintFinding[] => [{ id, severity, where, what, consequence, remedy: instead }];
  switch (through) {
    case 'service':
      return findingsWith(
        'kube-vip-keeps-lease',
        'weakness',
        'kube-vip renews its lease through the Service "kubernetes" or another way that leads to any apiserver',
        'the VIP stays with a host whose apiserver has failed, and clients have no API',
      );
    case 'one address':
      return findingsWith(
        'kube-vip-keeps-lease',
        'weakness',
        `kube-vip on every host renews its lease through one address (${because})`,
        "the VIP depends on that address, and not on the apiserver of the VIP's holder",
      );
    case 'vip':
      return findingsWith(
        'kube-vip-needs-vip',
        'mistake',
        `kube-vip reaches the API through the VIP itself (${because})`,
        'when the holder fails, no other host can take the lease',
      );
    case 'unresolved':
      return findingsWith(
        'kube-vip-without-api',
        'mistake',
        'kube-vip connects to the name "kubernetes", and its pod has no host alias for it',
        'no host gets the lease and the VIP, unless the hosts resolve that name themselves',
        ADD_HOST_ALIAS_REMEDY,
      );
    case 'nothing':
      return [
        kubeVipDoesNotStartFinding(where, 'this static pod has no kubeconfig', MOUNT_KUBECONFIG_REMEDY),
      ];
    case 'loopback':
      if (known.distribution !== undefined && known.distribution !== 'kubeadm') return [];
      return findingsWith(
        'kube-vip-without-api',
        known.distribution ? 'mistake' : 'note',
        `${because}, which kubeadm's certificate lacks unless certSANs has it`,
        `on kubeadm, no host then gets the lease and the VIP; it works on ${NO_ANONYMOUS_DISTRIBUTIONS_TEXT}`,
      );
    default:
      return [];
  }
}

function apiRouteRemedy(variable: KubeVipApiRoute['variable'], port: number): string {
  return variable === 'kubernetes_addr'
    ? `set kubernetes_addr=https://kubernetes:${port}, and ${ADD_HOST_ALIAS_REMEDY}`
    : `set ${describeLocalApiserverSettings(port)}`;
}

export function lintLeaseTimes(
  // An unknown time gets its most harmless value, so that it causes no finding.
  { durationS = Infinity, renewDeadlineS, retryPeriodS = 1 }: PartialKubeVipTimes,
  where: string,
  known: KnownClusterFacts,
): readonly LintFinding[] {
  if (renewDeadlineS === undefined) return [];
  const remedy = leaseTimesRemedy(renewDeadlineS, known);
  const wrong = findInvalidLeaseTime({ durationS, renewDeadlineS, retryPeriodS });
  if (wrong)
    return [kubeVipDoesNotStartFinding(where, `${LEASE_TIME_VARIABLES[wrong.time]}: ${wrong.text}`, remedy)];
  const weakness = { severity: 'weakness', where, remedy } as const;
  const releasedS = maxVipReleaseTimeS({ renewDeadlineS, retryPeriodS });
  if (releasedS >= durationS) {
    const what = `a holder that is cut off keeps the VIP for up to ${releasedS} s (vip_renewdeadline ${renewDeadlineS} twice, and vip_retryperiod ${retryPeriodS}), but its lease expires after ${durationS} s`;
    const consequence = 'after a network failure, two hosts hold the VIP for seconds, and connections break';
    return [{ id: 'kube-vip-releases-late', ...weakness, what, consequence }];
  }
  const waitS = etcdRequestTimeoutMs(known.electionMs ?? DEFAULT_ETCD_ELECTION_MS) / 1000;
  if (renewDeadlineS > waitS) return [];
  const what = `a renewal can wait ${waitS} s for an election of etcd, but vip_renewdeadline is ${renewDeadlineS}`;
  return [
    {
      id: 'kube-vip-misses-renewal',
      ...weakness,
      what,
      consequence: "a healthy host drops the VIP when etcd's leader is lost",
    },
  ];
}

/** The remedy never shortens the renew deadline, because the user may have a reason for a long deadline. */
function leaseTimesRemedy(deadlineS: number, { electionMs }: KnownClusterFacts): string {
  const [times, long] = [
    recommendedLeaseTimes(electionMs, deadlineS),
    recommendedLeaseTimes(LONG_ETCD_ELECTION_TIMEOUT_MS, deadlineS),
  ];
  const remedy = `set vip_leaseduration=${times.durationS}, vip_renewdeadline=${times.renewDeadlineS} and vip_retryperiod=${times.retryPeriodS}`;
  if (electionMs !== undefined || times.durationS === long.durationS) return remedy;
  return `${remedy}; ${long.durationS}, ${long.renewDeadlineS} and ${long.retryPeriodS} if etcd has an election timeout of 5 s, as in RKE2, k3s and kubespray`;
}
