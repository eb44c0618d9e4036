// Checks each kube-vip manifest on its own. peers.ts compares the manifests of several hosts.
import { kubeVipApiRoute, distributionFromPath, hostPathOfMount } from '../../config/kube-vip/api-route.ts';
import {
  isCheckedKubeVipVariable,
  isGoTrue,
  KUBE_VIP_MODE_VARIABLES,
  leaseTimesFromSettings,
  vipFromSettings,
} from '../../config/kube-vip/settings.ts';
import { isPlaceholderValue } from '../../config/placeholders.ts';
import type { Description } from '../../domain/description.ts';
import type { LintFinding } from '../../domain/finding.ts';
import {
  isKubeVipAtLeast,
  type KubeVipManifest,
  kubeVipVersion,
  possibleKubeVipDefaults,
} from '../../domain/kube-vip.ts';
import type { KnownClusterFacts } from '../../domain/snapshot.ts';
import { API_PORT } from '../../domain/ports.ts';
import { etcdRequestTimeoutMs } from '../../model/timers.ts';
import {
  NO_ANONYMOUS_DISTRIBUTIONS_TEXT,
  clusterFactsOfDescription,
  clusterFactsOfSnapshot,
  clusterFactsOfDistribution,
  LONG_ETCD_ELECTION_TIMEOUT_MS,
} from '../cluster-facts.ts';
import {
  fatalRule,
  mergeRuleSetResults,
  noteRule,
  type RuleSetResult,
  defineRuleSet,
  weaknessRule,
} from '../rule.ts';
import { lintLeaseTimes, lintKubeVipApiRoute } from './lease.ts';
import { isKubeVipModeKnown, lintKubeVipStartup } from './start.ts';

export const KUBE_VIP_MANIFEST_RULES = defineRuleSet({
  subject: 'kube-vip',
  needs: ['kubeVip'],
  rules: {
    'kube-vip-does-not-start': fatalRule('kube-vip or Kubernetes refuses a setting.', 'Correct the setting.'),
    'kube-vip-needs-vip': fatalRule(
      'kube-vip reaches the API through the VIP itself.',
      'Let it use the apiserver of its own host.',
    ),
    'kube-vip-without-api': fatalRule(
      'kube-vip cannot resolve or verify the name by which it reaches the API.',
      'Use the name kubernetes, with a host alias for 127.0.0.1.',
    ),
    'kube-vip-wrong-port': fatalRule(
      'kube-vip uses a port on which its apiserver does not listen.',
      'Set the variable port to the port of the apiserver.',
    ),
    'kube-vip-check-fails': fatalRule(
      'The health check lacks the CA of the cluster.',
      'Set control_plane_health_check_ca_path.',
    ),
    'kube-vip-on-loopback': weaknessRule('kube-vip sends its ARP announcements on lo.', 'Set vip_interface.'),
    'kube-vip-needs-registry': noteRule(
      'kube-vip needs the registry for every restart.',
      'Set imagePullPolicy: IfNotPresent.',
    ),
  },
  borrows: [
    'kube-vip-keeps-lease',
    'kube-vip-releases-late',
    'kube-vip-misses-renewal',
    'kube-vip-announces-unchecked',
  ],
  check: (snapshot) =>
    mergeRuleSetResults(
      snapshot.kubeVip.map((one) => lintKubeVipManifest(one, clusterFactsOfSnapshot(snapshot))),
    ),
});

export const KUBE_VIP_BGP_RULES = defineRuleSet({
  subject: 'kube-vip',
  needs: ['design'],
  rules: {
    'kube-vip-announces-unchecked': weaknessRule(
      'kube-vip announces the VIP by BGP without checking its apiserver.',
      'Set control_plane_health_check_address.',
    ),
  },
  check: ({ design }) => ({
    findings: lintRunningBgpHealthCheck(design),
    checked: design.cluster.vip.bgp ? ['health check of kube-vip'] : [],
  }),
});

const HEALTH_CHECK_SETTING_PREFIX = 'control_plane_health_check';
const CA_PATH_ADVICE = `${HEALTH_CHECK_SETTING_PREFIX}_ca_path to the cluster's CA, such as a mounted /etc/kubernetes/pki/ca.crt`;

/** @param given the facts about the cluster that are known from other files */
function lintKubeVipManifest(
  manifest: KubeVipManifest,
  given: KnownClusterFacts,
): Required<Omit<RuleSetResult, 'needsAccess' | 'timedOut'>> {
  const { file, line, settings, image, unread, mounts = {} } = manifest;
  const where = `${file}:${line}`;
  const known = given.distribution
    ? given
    : {
        ...given,
        ...clusterFactsOfDistribution(Object.values(mounts).map(distributionFromPath).find(Boolean)),
      };
  const version = kubeVipVersion(image);
  const findings = [...lintKubeVipStartup(manifest, where)];
  const gaps = unread.map((source) => `the settings in ${source}, which is not among the files`);
  for (const [name, value] of Object.entries(settings))
    if (isPlaceholderValue(value) && isCheckedKubeVipVariable(name))
      gaps.push(`${name}, which is the placeholder ${value}`);
  const mode = KUBE_VIP_MODE_VARIABLES.find((name) => isGoTrue(settings[name]));
  const isForApi = isGoTrue(settings['cp_enable']) && mode !== undefined;
  if (isForApi) {
    if (version === undefined) gaps.push('what only some versions refuse, because the image has no version');
    findings.push(...lintApiserverPort(manifest, where, known), ...lintImagePullPolicy(manifest, where));
    if (mode === 'vip_arp')
      findings.push(
        ...lintVipInterface(manifest, where),
        ...lintLeaderElection(manifest, where, known, gaps),
      );
    else if (mode === 'bgp_enable') findings.push(...lintBgpHealthCheck(manifest, where, known));
    else gaps.push(`the failover with ${mode}`);
  } else if (isKubeVipModeKnown(manifest) && findings.length === 0)
    gaps.push('this kube-vip is only for Services (cp_enable is not true)');
  const name = `kube-vip${version === undefined ? '' : ` v${version}`}${mode ? ` with ${mode}` : ''}`;
  return {
    files: (isForApi && ['vip_arp', 'bgp_enable'].includes(mode)) || findings.length > 0 ? [file] : [],
    findings,
    checked: isForApi ? [`${where}: ${name} for ${vipFromSettings(settings) ?? 'the API'}`] : [],
    notChecked: gaps.map((text) => `${where}: ${text}`),
  };
}

/** kube-vip connects to its local apiserver on the port in the setting `port`. It serves another port only with lb_enable and lb_port. */
function lintApiserverPort(
  { settings }: KubeVipManifest,
  where: string,
  { apiPort }: KnownClusterFacts,
): readonly LintFinding[] {
  const port = Number(settings['port'] ?? API_PORT);
  if (apiPort === undefined || Number.isNaN(port) || port === apiPort) return [];
  return [
    {
      id: 'kube-vip-wrong-port',
      severity: 'mistake',
      where,
      what: `kube-vip looks for its apiserver on port ${port}, but the apiserver listens on ${apiPort}`,
      consequence: 'no host gets the lease and the VIP',
      remedy: `set port to "${apiPort}", and use that port in the address of the API`,
      seenIn: ['https://github.com/kube-vip/kube-vip/issues/240'],
    },
  ];
}

function lintImagePullPolicy({ alwaysPulls }: KubeVipManifest, where: string): readonly LintFinding[] {
  if (!alwaysPulls) return [];
  return [
    {
      id: 'kube-vip-needs-registry',
      severity: 'note',
      where,
      what: 'kube-vip has the pull policy Always, which is also the default for the tag latest',
      consequence: 'it exits whenever it loses its lease, and starts again only if the registry answers',
      remedy: 'set imagePullPolicy: IfNotPresent, and name a version in the tag',
      seenIn: ['https://github.com/kube-vip/kube-vip/issues/380'],
    },
  ];
}

function lintVipInterface({ settings }: KubeVipManifest, where: string): readonly LintFinding[] {
  if (settings['vip_interface'] !== 'lo') return [];
  return [
    {
      ...{ id: 'kube-vip-on-loopback', severity: 'weakness', where },
      what: 'kube-vip announces the VIP by ARP on lo',
      consequence: 'clients do not learn that the VIP has moved',
      remedy: 'set vip_interface to the interface on the network of the VIP',
    },
  ];
}

/** @param gaps a list to which this function appends what it could not check */
function lintLeaderElection(
  manifest: KubeVipManifest,
  where: string,
  known: KnownClusterFacts,
  gaps: string[],
): readonly LintFinding[] {
  const { settings, image, unread } = manifest;
  if (settings['leaderElectionType'] === 'etcd') {
    gaps.push('its election through etcd');
    return [];
  }
  const way = kubeVipApiRoute(manifest);
  if (way.through === 'unknown') gaps.push(`whether it uses the apiserver of its own host: ${way.because}`);
  // If the image's version is unknown, a finding is reported only if it holds for the defaults of every version.
  const possible = (unread.length > 0 ? [undefined] : possibleKubeVipDefaults(image)).map((one) =>
    leaseTimesFromSettings(settings, one),
  );
  const [first = [], ...others] = possible.map((times) => lintLeaseTimes(times, where, known));
  const isSure = others.every(([other]) => other?.id === first[0]?.id);
  const { renewDeadlineS = Infinity } = possible[0] ?? {};
  if (!isSure) gaps.push('the times of the lease, whose defaults depend on the version');
  else if (
    first.length === 0 &&
    known.electionMs === undefined &&
    1000 * renewDeadlineS <= etcdRequestTimeoutMs(LONG_ETCD_ELECTION_TIMEOUT_MS)
  )
    gaps.push(
      `etcd's election timeout: vip_renewdeadline ${renewDeadlineS} is enough for its default of 1 s, but not for the 5 s of RKE2, k3s and kubespray`,
    );
  return [
    ...lintKubeVipApiRoute(way, where, { ...known, port: Number(settings['port']) || API_PORT }).map((one) =>
      manifest.isOnEveryNode ? withWorkerWarning(one) : one,
    ),
    ...(isSure ? first.map((one) => withOldVersionWarning(one, image)) : []),
  ];
}

/**
 * Adds a warning for kube-vip before v0.8. Its client-go (v0.29 in kube-vip v0.7) releases a lease without a deadline, which came in v0.31.
 */
function withOldVersionWarning(finding: LintFinding, image: string): LintFinding {
  if (finding.id !== 'kube-vip-releases-late' || isKubeVipAtLeast(image, '0.8') !== false) return finding;
  return {
    ...finding,
    consequence: `${finding.consequence}; this version may take longer still, as it releases the lease without a deadline`,
    remedy: `${finding.remedy}. That suffices only with a recent kube-vip`,
  };
}

function withWorkerWarning(finding: LintFinding): LintFinding {
  if (finding.id !== 'kube-vip-keeps-lease') return finding;
  return {
    ...finding,
    consequence: `${finding.consequence}; without nodeSelector and affinity, a worker can take it too`,
    remedy: `give it a nodeSelector for the control-plane nodes (addresses of Services then stay there too), and ${finding.remedy}`,
  };
}

function lintBgpHealthCheck(
  manifest: KubeVipManifest,
  where: string,
  known: KnownClusterFacts,
): readonly LintFinding[] {
  const {
    [`${HEALTH_CHECK_SETTING_PREFIX}_address`]: url,
    [`${HEALTH_CHECK_SETTING_PREFIX}_ca_path`]: ca,
    port,
  } = manifest.settings;
  if (manifest.unread.length > 0) return [];
  if (url === undefined || isKubeVipAtLeast(manifest.image, '1.2') === false)
    return [uncheckedBgpFinding(where, known, Number(port) || API_PORT)];
  const hasCa =
    ca !== undefined &&
    (!manifest.mounts ||
      isPlaceholderValue(ca) ||
      ca.includes('/run/secrets/') ||
      hostPathOfMount(manifest, ca) !== undefined);
  if (!url.startsWith('https:') || hasCa) return [];
  return [
    {
      ...{ id: 'kube-vip-check-fails', severity: 'mistake', where },
      what: `the health check requests ${url} without the cluster's CA`,
      consequence: 'it fails on every host, so the VIP is never announced',
      remedy: `set ${CA_PATH_ADVICE}`,
    },
  ];
}

/** Checks whether kube-vip on a running cluster announces the VIP over BGP without a health check. */
function lintRunningBgpHealthCheck(description: Description): readonly LintFinding[] {
  const { vip, balancer, apiPort: port } = description.cluster;
  return vip.bgp && balancer?.hungMs === 'never'
    ? [uncheckedBgpFinding(balancer.from ?? 'kube-vip', clusterFactsOfDescription(description), port)]
    : [];
}

/**
 * The remedy needs a public /livez, because kube-vip's health check cannot send credentials. It uses the name "kubernetes", for which every
 * apiserver's certificate is valid.
 */
function uncheckedBgpFinding(
  where: string,
  { isHealthPublic }: KnownClusterFacts,
  port: number,
): LintFinding {
  const first = isHealthPublic
    ? ''
    : `first make sure that /livez answers without credentials, which it does not in ${NO_ANONYMOUS_DISTRIBUTIONS_TEXT}; then, `;
  return {
    ...{ id: 'kube-vip-announces-unchecked', severity: 'weakness', where },
    what: `kube-vip announces the VIP by BGP without checking the apiserver (${HEALTH_CHECK_SETTING_PREFIX}_address is not set, or this version lacks it)`,
    consequence: 'routers send a part of all clients to an apiserver that has failed or is still starting',
    remedy: `${first}with kube-vip v1.2 or newer (which needs vip_subnet beside vip_address) and the host alias kubernetes for 127.0.0.1, set ${HEALTH_CHECK_SETTING_PREFIX}_address=https://kubernetes:${port}/livez, and ${CA_PATH_ADVICE}`,
  };
}
