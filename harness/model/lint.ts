// Finds weaknesses of a design from its topology alone.
import { count } from '../util/text.ts';
import { type Description, type HostRole, hostsWithRole } from './description.ts';
import type { LintFinding, Severity } from './finding.ts';
import { quorumOf, toleratedFailures } from './quorum.ts';

/** The findings in some files, and how far they were read. */
export interface FileReading {
  /** Those in which something could be checked. */
  readonly files: readonly string[];
  readonly findings: readonly LintFinding[];
  /** What was recognised, with its most important figures. */
  readonly checked: readonly string[];
  /** What could not be checked, and why. */
  readonly notChecked: readonly string[];
}

const ORDER: readonly Severity[] = ['mistake', 'weakness', 'note'];

/** Most severe first. Identical findings are merged into one that lists all places. */
export function bySeverity(findings: readonly LintFinding[]): LintFinding[] {
  const merged = new Map<string, LintFinding>();
  for (const finding of findings) {
    const key = `${finding.id} ${finding.what} ${finding.remedy}`;
    const known = merged.get(key);
    const where = known && known.where !== finding.where ? `${known.where}, ${finding.where}` : finding.where;
    merged.set(key, { ...finding, where });
  }
  return [...merged.values()].toSorted(
    (one, other) => ORDER.indexOf(one.severity) - ORDER.indexOf(other.severity),
  );
}

export function lintTopology(topology: Description): LintFinding[] {
  const { hosts } = topology;
  const findings = etcdFindings(topology);
  const withRoles = (...roles: readonly HostRole[]): string[] =>
    hosts.filter((host) => roles.every((role) => host.roles.includes(role))).map(({ name }) => name);
  const [masters, nodes] = [withRoles('master'), withRoles('node')];
  const onNodes = withRoles('node', 'etcd').join(', ');
  const onMasters = withRoles('master', 'etcd').join(', ');
  if (onNodes) {
    findings.push({
      id: 'etcd-on-nodes',
      severity: 'weakness',
      where: 'hosts',
      what: `etcd shares ${onNodes} with the workload`,
      consequence: 'a node that fails, runs out of disk space or is overloaded takes an etcd member with it',
      remedy: 'move etcd to dedicated hosts or to the control-plane nodes',
    });
  }
  if (onMasters) {
    findings.push({
      id: 'etcd-on-masters',
      severity: 'note',
      where: 'hosts',
      what: `etcd shares ${onMasters} with the control plane`,
      consequence: 'a control-plane node that fails takes an etcd member with it',
      remedy: 'plan for the loss of an etcd member with every control-plane node',
    });
  }
  if (masters.length === 1) {
    findings.push({
      id: 'one-master',
      severity: 'weakness',
      where: 'hosts',
      what: 'there is only one control-plane node',
      consequence: 'no other host can take over the VIP',
      remedy: 'add two control-plane nodes',
    });
  }
  if (masters.length === 2) {
    findings.push({
      id: 'two-masters',
      severity: 'note',
      where: 'hosts',
      what: 'there are only two control-plane nodes',
      consequence: 'while one is down or under maintenance, no host can take over from the other',
      remedy: 'add a third control-plane node',
    });
  }
  if (nodes.length === 1) {
    findings.push({
      id: 'one-node',
      severity: 'weakness',
      where: 'hosts',
      what: `there is only one worker, ${nodes.join()}`,
      consequence: 'if it fails, no pod of the workload can run',
      remedy: 'add a second worker',
    });
  }
  return [...findings, ...vipFindings(topology)];
}

/** Reports an etcd cluster that tolerates no failure, or has a member that adds no tolerance. */
export function etcdFindings(topology: Description): LintFinding[] {
  const members = hostsWithRole(topology, 'etcd').length;
  // It is elsewhere, or another database.
  return members === 0 ? [] : lintMemberCount(members);
}

export function lintMemberCount(members: number): LintFinding[] {
  const tolerated = toleratedFailures(members);
  const isEven = members % 2 === 0;
  if (tolerated > 0 && !isEven) return [];
  const tolerates = tolerated === 0 ? 'tolerates no failure' : `tolerates ${count(tolerated, 'failure')}`;
  const even = isEven ? `, the same as with ${count(members - 1, 'member')}` : '';
  return [
    {
      id: tolerated === 0 ? 'etcd-tolerates-nothing' : 'etcd-even',
      severity: tolerated === 0 ? 'weakness' : 'note',
      where: 'hosts',
      what: `etcd with ${count(members, 'member')} (quorum ${quorumOf(members)}) ${tolerates}${even}`,
      consequence:
        tolerated === 0
          ? 'if any member fails, the API serves no writes and no consistent reads'
          : 'the extra member can fail but does not make etcd more fault-tolerant',
      remedy: `run ${members < 3 ? 3 : members + 1} members, on hosts that fail independently`,
    },
  ];
}

/** Linux adds a route for the network of every address, except for /32. */
function vipFindings({ vip, network }: Description): LintFinding[] {
  if (network === undefined) return [];
  const hostsPrefix = Number(network.split('/')[1]);
  if (vip.prefixLength <= hostsPrefix || vip.prefixLength === 32) return [];
  return [
    {
      id: 'vip-mask',
      severity: 'weakness',
      where: 'vip',
      what: `the VIP is a /${vip.prefixLength} on a /${hostsPrefix} network`,
      consequence: `the holder gets a more specific route and uses the VIP as its source address in that /${vip.prefixLength}, so its own connections break when the VIP moves`,
      remedy: `configure the VIP as ${vip.address}/32, or with the hosts' prefix length /${hostsPrefix}`,
      seenIn: [
        'https://github.com/openshift-metal3/dev-scripts/pull/377',
        'https://github.com/kube-vip/kube-vip/issues/1198',
      ],
    },
  ];
}
