// Checks the settings of kubeadm, k3s, RKE2 and Talos that affect availability. It finds the same defects as on a running cluster, but
// before the cluster is built.
import ipaddr from 'ipaddr.js';
import { atLocations, type LintFinding } from '../../domain/finding.ts';
import type { InstallerFile } from '../../domain/installer.ts';
import type { KnownClusterFacts } from '../../domain/snapshot.ts';
import { formatNameList } from '../../util/text.ts';
import { lintElectionTimeout, lintEtcdMembers } from '../cluster/topology.ts';
import {
  lintAdvertisedAddress,
  lintCertificateNames,
  lintControlPlaneEndpoint,
  lintEndpointPastBalancer,
  lintEndpointPort,
  lintJoinAddress,
  lintNodeSpecificArgs,
  type UnlocatedInstallerFinding,
} from './addresses.ts';
import { clusterFactsOfSnapshot } from '../cluster-facts.ts';
import {
  mergeRuleSetResults,
  mistakeRule,
  type RuleSetResult,
  defineRuleSet,
  weaknessRule,
} from '../rule.ts';

export const INSTALLER_RULES = defineRuleSet({
  subject: 'Installers',
  needs: ['installers'],
  rules: {
    'several-first-servers': mistakeRule(
      'Several servers of k3s have cluster-init, and none of them joins another.',
      'Keep cluster-init on one server, and set the key "server" on the others.',
    ),
    'node-setting-for-all': mistakeRule(
      "kubeadm's ClusterConfiguration gives every control-plane node the address or name of one node.",
      'Remove the argument, or set it for each node with a patch.',
    ),
    'endpoint-wrong-port': mistakeRule(
      'The endpoint of the API is the VIP, with a port on which nothing listens.',
      'Use the port of the apiservers or of the load balancer.',
    ),
    'endpoint-passes-balancer-by': weaknessRule(
      "The endpoint of the API is the VIP with the apiservers' port, but keepalived checks only the load balancer.",
      'Use the port of the load balancer.',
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
    'etcd-elects-slowly',
  ],
  check: (snapshot) => {
    const { installers } = snapshot;
    const each = installers.map((one) => lintInstaller(one, installers, clusterFactsOfSnapshot(snapshot)));
    return mergeRuleSetResults([
      ...each,
      { findings: [...lintServerConsistency(installers), ...lintTwoServers(installers)] },
    ]);
  },
});

function lintInstaller(
  one: InstallerFile,
  all: readonly InstallerFile[],
  known: KnownClusterFacts,
): RuleSetResult {
  const { file, program, etcdHosts = [], withoutElection = [], placeholders } = one;
  const vips = [...(known.vips ?? []), ...all.flatMap(({ vip }) => vip ?? [])];
  const findings: readonly UnlocatedInstallerFinding[] = [
    ...lintAdvertisedAddress(one, vips),
    ...lintControlPlaneEndpoint(one, all, vips, known),
    ...lintEndpointPastBalancer(one, known),
    ...lintEndpointPort(one, all, known),
    ...lintJoinAddress(one, all, vips),
    ...lintNodeSpecificArgs(one),
    ...lintCertificateNames(one, all, vips),
    ...lintEtcdMembers(etcdHosts),
    ...lintElectionTimeout(one.electionMs),
    ...withoutElection.map((name): UnlocatedInstallerFinding => ({
      id: 'no-leader-election',
      severity: 'mistake',
      about: { programs: [name], text: 'leader-elect' },
      what: `${name} runs without leader election`,
      consequence: 'with several control-plane nodes, all of them act at the same time',
      remedy: 'remove leader-elect from its arguments',
    })),
  ];
  const { address = '' } = one.endpoint ?? {};
  const isUnknownName =
    /^[a-z]/i.test(address) && !ipaddr.isValid(address) && ![...vips, 'localhost'].includes(address);
  const isPinned = findings.some(({ id }) => id === 'pinned-to-one-apiserver');
  return {
    findings: findings.map((finding) => ({ ...finding, where: file })),
    files: [file],
    checked: [`${file}: the addresses, etcd and leader election of ${program}`],
    notChecked: [
      ...placeholders.map((key) => `${file}: ${key}, which is a placeholder`),
      ...(isUnknownName && !isPinned ? [`${file}: whether ${address} is only one host`] : []),
      `${file}: its other settings; for the running cluster, use holdfast lint --context <name>`,
    ],
  };
}

/** Each server of k3s with cluster-init, and each that joins it, is a member of etcd. A file with a node-ip stands for one host. */
function lintTwoServers(all: readonly InstallerFile[]): LintFinding[] {
  const servers = all.filter(({ isControlPlane, shared }) => isControlPlane && shared);
  const addresses = new Set(servers.flatMap(({ ownAddresses }) => ownAddresses.slice(0, 1)));
  const isPair =
    servers.length === 2 &&
    addresses.size === 2 &&
    servers.some(({ startsCluster }) => startsCluster) &&
    servers.some(({ joinAddress }) => joinAddress !== undefined);
  return (isPair ? lintEtcdMembers([...addresses]) : []).map((finding) => ({
    ...finding,
    ...atLocations(servers.map(({ file }) => file)),
    what: `these files describe two servers, so ${finding.what}`,
  }));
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
