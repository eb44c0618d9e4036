// Finds weaknesses of a design from its topology and etcd's voters.
import ipaddr from 'ipaddr.js';
import { isPlaceholderValue } from '../../config/placeholders.ts';
import { toleratedFailures, describeEtcdSizeWeakness } from '../../domain/quorum.ts';
import { isUnread, type SnapshotWithDesign } from '../../domain/snapshot.ts';
import type { Description, HostRole } from '../../domain/description.ts';
import { endpointHostOf, hasMovingVip } from '../../domain/endpoint.ts';
import { clusterTimerOf } from '../../domain/facts.ts';
import { networkContains } from '../../domain/topology/addresses.ts';
import type { LintFinding } from '../../domain/finding.ts';
import { quorumIfOtherwiseHealthy } from '../../model/impact.ts';
import { formatRoundedTime } from '../../util/text.ts';
import { LONG_ETCD_ELECTION_TIMEOUT_MS } from '../cluster-facts.ts';
import { noteRule, defineRuleSet, weaknessRule } from '../rule.ts';

export const TOPOLOGY_RULES = defineRuleSet({
  subject: 'Hosts and their roles',
  needs: ['design'],
  rules: {
    'etcd-tolerates-nothing': weaknessRule(
      'etcd has one or two members, or needs the members on one host for its quorum.',
      'Run three members, on hosts that fail independently.',
    ),
    'etcd-even': noteRule('etcd has an even number of members.', 'Add a member.'),
    'etcd-elects-slowly': weaknessRule(
      "etcd's election timeout is longer than 5 s.",
      'Lower it on every member.',
    ),
    'etcd-on-nodes': weaknessRule(
      'etcd shares hosts with the workload.',
      'Move it to hosts of its own, or to the control-plane nodes.',
    ),
    'etcd-on-masters': noteRule(
      'etcd shares hosts with the control plane.',
      'Plan for the loss of a member with each control-plane node.',
    ),
    'one-master': weaknessRule('There is one control-plane node.', 'Add two control-plane nodes.'),
    'two-masters': noteRule('There are two control-plane nodes.', 'Add a third control-plane node.'),
    'one-node': weaknessRule('There is one worker.', 'Add a second worker.'),
    'endpoint-on-one-host': weaknessRule(
      'Clients reach the API at the own address of one host, or at a VIP that only one balancer can hold.',
      'Use a VIP that another host can take over, or a balancer on each node.',
    ),
    'vip-mask': weaknessRule(
      'The VIP has a longer prefix than its network, but not /32.',
      'Configure it as /32.',
    ),
  },
  check: ({ design, etcd, apiservers, access }) => {
    const slow = lintElectionTimeout(clusterTimerOf(design, 'etcdElection')?.value);
    if (access !== 'kubeconfig') return [...lintTopology(design, etcd), ...slow];
    // The API shows neither which nodes may run applications nor the hosts of an external etcd, so only the rules that count apiservers and
    // etcd members apply.
    const apiserverRuleIds = apiservers && !isUnread(apiservers) ? ['one-master', 'two-masters'] : [];
    const etcdRuleIds = etcd && !isUnread(etcd) ? ['etcd-tolerates-nothing', 'etcd-even'] : [];
    const ids = [...apiserverRuleIds, ...etcdRuleIds];
    return [...lintTopology(design, etcd).filter(({ id }) => ids.includes(id)), ...slow];
  },
});

/** @param etcd the members that were read; without them, every host with the role etcd counts as a voter */
export function lintTopology(topology: Description, etcd?: SnapshotWithDesign['etcd']): LintFinding[] {
  const { members: voters } = quorumIfOtherwiseHealthy({ design: topology, ...(etcd && { etcd }) }, []);
  const findings = [...lintEtcdMembers(voters), ...lintEtcdPlacement(topology)];
  const [masters, nodes] = [namesWithRoles(topology, 'master'), namesWithRoles(topology, 'node')];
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
  return [...findings, ...lintEndpointHost(topology), ...lintVipMask(topology)];
}

function lintEndpointHost(topology: Description): LintFinding[] {
  const host = endpointHostOf(topology);
  if (!host) return hasMovingVip(topology) ? lintOnlyBalancer(topology) : [];
  const second = host.roles.includes('balancer') ? 'add a second balancer, and ' : '';
  return [
    {
      id: 'endpoint-on-one-host',
      severity: 'weakness',
      where: 'vip',
      what: `the API has no VIP: ${host.address} is the own address of ${host.name}`,
      consequence: `${host.name} is a single point of failure; without it, no node and no client reaches the API`,
      remedy: `${second}let keepalived move an unused address between the hosts, or run a balancer on each node`,
    },
  ];
}

function lintOnlyBalancer(topology: Description): LintFinding[] {
  const [only, ...others] = namesWithRoles(topology, 'balancer');
  if (only === undefined || others.length > 0) return [];
  return [
    {
      id: 'endpoint-on-one-host',
      severity: 'weakness',
      where: 'vip',
      what: `only ${only} can hold the VIP`,
      consequence: `${only} is a single point of failure; without it, no node and no client reaches the API`,
      remedy: 'add a second balancer with keepalived',
    },
  ];
}

function namesWithRoles({ hosts }: Description, ...roles: readonly HostRole[]): string[] {
  return hosts.filter((host) => roles.every((role) => host.roles.includes(role))).map(({ name }) => name);
}

function lintEtcdPlacement(topology: Description): LintFinding[] {
  const findings: LintFinding[] = [];
  // On a running cluster, a control-plane node that runs workloads has only the role master, and gets the same answer.
  const masters = namesWithRoles(topology, 'master');
  const onNodes = namesWithRoles(topology, 'node', 'etcd')
    .filter((name) => !masters.includes(name))
    .join(', ');
  const onMasters = namesWithRoles(topology, 'master', 'etcd').join(', ');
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
  return findings;
}

/** @param hosts the host of each member */
export function lintEtcdMembers(hosts: readonly string[]): LintFinding[] {
  const tolerated = toleratedFailures(hosts.length);
  // A placeholder may stand for several hosts, and a loopback address may be a proxy for members on other hosts.
  const isOneHost = (one: string): boolean =>
    !isPlaceholderValue(one) && !/^(127\.|localhost$|::1$)/.test(one);
  const [host, same] =
    [...Map.groupBy(hosts, (one) => one)].find(([one, { length }]) => length > tolerated && isOneHost(one)) ??
    [];
  if (tolerated === 0 || !same) return lintEtcdMemberCount(hosts.length);
  return [
    {
      id: 'etcd-tolerates-nothing',
      severity: 'weakness',
      where: 'hosts',
      what: `${same.length} of the ${hosts.length} etcd members are on ${host ?? ''}`,
      consequence: 'if that host fails, the API serves no writes and no consistent reads',
      remedy: 'give each member a host of its own',
    },
  ];
}

/**
 * A count of 0 gives no finding: it means that etcd runs elsewhere, or that the cluster uses another datastore.
 * @param pluralNoun the remedy's word for the members, such as "controllers" for k0s
 */
export function lintEtcdMemberCount(members: number, pluralNoun = 'members'): LintFinding[] {
  const what = describeEtcdSizeWeakness(members);
  if (what === undefined) return [];
  const isFragile = toleratedFailures(members) === 0;
  return [
    {
      id: isFragile ? 'etcd-tolerates-nothing' : 'etcd-even',
      severity: isFragile ? 'weakness' : 'note',
      where: 'hosts',
      what,
      consequence: isFragile
        ? 'if any member fails, the API serves no writes and no consistent reads'
        : 'the extra member can fail but does not make etcd more fault-tolerant',
      remedy: `run ${members < 3 ? 3 : members + 1} ${pluralNoun}, on hosts that fail independently`,
    },
  ];
}

/** A follower notices a lost leader after one to two election timeouts. The limit for outages decides whether that is a weakness. */
export function lintElectionTimeout(timeoutMs = 0): LintFinding[] {
  if (timeoutMs <= LONG_ETCD_ELECTION_TIMEOUT_MS) return [];
  const outageMs = 2 * timeoutMs;
  return [
    {
      id: 'etcd-elects-slowly',
      severity: 'note',
      where: 'etcd',
      outageMs,
      what: `etcd has an election timeout of ${formatRoundedTime(timeoutMs)}`,
      consequence: `after the loss of its leader, the API serves no writes and no consistent reads for up to ${formatRoundedTime(outageMs)}`,
      remedy: `set election-timeout to at most ${LONG_ETCD_ELECTION_TIMEOUT_MS} on every member, and heartbeat-interval to at most a fifth of that`,
    },
  ];
}

/** Reports a VIP with a longer prefix than its network, because Linux adds a route for every address's subnet unless it is a /32. */
export function lintVipMask(topology: Description): LintFinding[] {
  const { vip, network } = topology;
  if (!hasMovingVip(topology)) return [];
  // A topology that names no network keeps that of the reference design, which says nothing about other addresses.
  if (network === undefined || !ipaddr.IPv4.isValid(vip.address) || !networkContains(network, vip.address))
    return [];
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
