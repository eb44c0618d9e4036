// Checks the settings of kubeadm, k3s, RKE2 and Talos that affect availability. It finds the same defects as on a running cluster, but
// before the cluster is built.
import { atLocations, type LintFinding } from '../../domain/finding.ts';
import type { InstallerFile } from '../../domain/installer.ts';
import type { KnownClusterFacts } from '../../domain/snapshot.ts';
import { formatNameList } from '../../util/text.ts';
import { lintEtcdMemberCount } from '../cluster/topology.ts';
import { clusterFactsOfSnapshot } from '../cluster-facts.ts';
import { mergeRuleSetResults, mistakeRule, type RuleSetResult, defineRuleSet } from '../rule.ts';

export const INSTALLER_RULES = defineRuleSet({
  subject: 'Installers',
  needs: ['installers'],
  rules: {
    'several-first-servers': mistakeRule(
      'Several servers of k3s have cluster-init, and none of them joins another.',
      'Keep cluster-init on one server, and set the key "server" on the others.',
    ),
  },
  borrows: [
    'apiserver-address',
    'pinned-to-one-apiserver',
    'certificate-not-for-clients',
    'settings-differ',
    'no-leader-election',
    'etcd-tolerates-nothing',
    'etcd-even',
  ],
  check: (snapshot) => {
    const { installers } = snapshot;
    const each = installers.map((one) => lintInstaller(one, installers, clusterFactsOfSnapshot(snapshot)));
    return mergeRuleSetResults([...each, { findings: lintServerConsistency(installers) }]);
  },
});

type UnlocatedInstallerFinding = Omit<LintFinding, 'where'>;

function lintInstaller(
  one: InstallerFile,
  all: readonly InstallerFile[],
  known: KnownClusterFacts,
): RuleSetResult {
  const { file, program, etcdMembers = 0, withoutElection = [], placeholders } = one;
  const vips = [...(known.vips ?? []), ...all.flatMap(({ vip }) => vip ?? [])];
  const findings: readonly UnlocatedInstallerFinding[] = [
    ...lintAdvertisedAddress(one, vips),
    ...lintControlPlaneEndpoint(one, all, vips),
    ...lintCertificateNames(one, vips),
    ...lintEtcdMemberCount(etcdMembers),
    ...withoutElection.map((name): UnlocatedInstallerFinding => ({
      id: 'no-leader-election',
      severity: 'mistake',
      about: { programs: [name], text: 'leader-elect' },
      what: `${name} runs without leader election`,
      consequence: 'with several control-plane nodes, all of them act at the same time',
      remedy: 'remove leader-elect from its arguments',
    })),
  ];
  return {
    findings: findings.map((finding) => ({ ...finding, where: file })),
    files: [file],
    checked: [`${file}: the addresses, etcd and leader election of ${program}`],
    notChecked: [
      ...placeholders.map((key) => `${file}: ${key}, which is a placeholder`),
      `${file}: its other settings; for the running cluster, use holdfast lint --context <name>`,
    ],
  };
}

function lintAdvertisedAddress(
  installer: InstallerFile,
  vips: readonly string[],
): UnlocatedInstallerFinding[] {
  const { advertised, endpoint, joinAddress, ownAddresses } = installer;
  if (!advertised) return [];
  const { key, address, isForAll } = advertised;
  // The first node may use its own address as the endpoint. `lintControlPlaneEndpoint` reports that case.
  const isEndpoint =
    address === endpoint?.address && ownAddresses.length > 0 && !ownAddresses.includes(address);
  const isShared = vips.includes(address) || address === joinAddress || isEndpoint;
  if (!isForAll && !isShared) return [];
  return [
    {
      id: 'apiserver-address',
      severity: 'mistake',
      what: isForAll
        ? `${key} gives every control-plane node the address ${address}`
        : `${key} is ${address}, which is not the own address of this host`,
      consequence: 'the Service kubernetes and the agents of nodes find only one apiserver at a time',
      remedy: `remove ${key}, so that each apiserver advertises its own address`,
    },
  ];
}

function lintControlPlaneEndpoint(
  { endpoint }: InstallerFile,
  all: readonly InstallerFile[],
  vips: readonly string[],
): UnlocatedInstallerFinding[] {
  if (!endpoint) return [];
  const { key, address } = endpoint;
  const own = all.flatMap(({ ownAddresses, advertised }) => [
    ...ownAddresses,
    ...(advertised ? [advertised.address] : []),
  ]);
  if (address !== undefined && (!own.includes(address) || vips.includes(address))) return [];
  return [
    {
      id: 'pinned-to-one-apiserver',
      severity: 'weakness',
      about: { programs: ['kubeadm'], text: key },
      what:
        address === undefined
          ? `${key} is not set`
          : `${key} is ${address}, the address of one control-plane node`,
      consequence: 'nodes and clients lose the API with that host',
      remedy: `set ${key} to ${vips[0] ?? 'a VIP or a load balancer'}`,
    },
  ];
}

function lintCertificateNames(
  { certifiedNames, isControlPlane }: InstallerFile,
  vips: readonly string[],
): UnlocatedInstallerFinding[] {
  const [vip] = vips;
  // Any DNS name in the list is accepted, because clients may reach the VIP by that name.
  const hasName = certifiedNames?.some((name) => vips.includes(name) || /[a-z]/i.test(name));
  if (!isControlPlane || vip === undefined || hasName !== false) return [];
  return [
    {
      id: 'certificate-not-for-clients',
      severity: 'weakness',
      what: `tls-san lacks the VIP ${vip}`,
      consequence: 'clients of the VIP may refuse the certificate of this server',
      remedy: `add ${vip} to tls-san`,
    },
  ];
}

/** Compares the files of several control-plane nodes with each other. */
function lintServerConsistency(all: readonly InstallerFile[]): LintFinding[] {
  const servers = all.filter(({ isControlPlane, shared }) => isControlPlane && shared);
  const keys = [...new Set(servers.flatMap(({ shared = {} }) => Object.keys(shared)))];
  const differing = keys.filter(
    (key) =>
      new Set(servers.map(({ shared }) => shared?.[key])).size > 1 &&
      !servers.some(({ placeholders }) => placeholders.includes(key)),
  );
  const findings = differing.map((key): LintFinding => ({
    id: 'settings-differ',
    severity: 'mistake',
    ...atLocations(servers.map(({ file }) => file)),
    what: `${key} differs between the servers: ${servers.map(({ file, shared }) => `${shared?.[key] ?? 'not set'} in ${file}`).join('; ')}`,
    consequence: 'a server with another value cannot join, or changes the cluster when it takes over',
    remedy: `set the same ${key} on every server`,
  }));
  const first = servers.filter(({ startsCluster }) => startsCluster).map(({ file }) => file);
  if (first.length < 2) return findings;
  return [
    ...findings,
    {
      id: 'several-first-servers',
      severity: 'mistake',
      ...atLocations(first),
      what: `${formatNameList(first)} each start a cluster`,
      consequence: 'new hosts with these files form separate clusters',
      remedy: 'keep cluster-init on one server, and give the others its address as server',
    },
  ];
}
