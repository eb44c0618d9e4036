// Validates what the schema cannot: that a topology meets the requirements of the reference design, kubeadm, etcd and keepalived.
import ipaddr from 'ipaddr.js';
import { type HostPlan, type HostRole, hostsWithRole, vipCandidateHosts } from '../description.ts';
import { endpointHostOf, hasMovingVip } from '../endpoint.ts';
import { DEFAULT_ETCD_TIMES } from '../facts.ts';
import { findInvalidLeaseTime } from '../kube-vip.ts';
import { API_PORT, ETCD_PEER_PORT, ETCD_PORT } from '../ports.ts';
import { networkContains } from './addresses.ts';
import type { Topology } from './topology.ts';

export interface TopologyProblem {
  /** The position in the file as keys and list indexes, such as ["hosts", 2, "address"]. */
  readonly path: readonly (string | number)[];
  /** The error message, which says what was found, what was expected and what to do. */
  readonly text: string;
}

type ReportTopologyProblem = (path: TopologyProblem['path'], text: string) => void;

/**
 * What a topology is used for, which determines how strictly it is validated:
 * - lab: holdfast creates the hosts and builds the cluster
 * - existing hosts: holdfast only builds the cluster
 * - analysis: holdfast only analyses the design, which may describe any cluster
 */
export type TopologyPurpose = 'lab' | 'existing hosts' | 'analysis';

export function findTopologyProblems(
  topology: Topology,
  purpose: TopologyPurpose,
): readonly TopologyProblem[] {
  const problems: TopologyProblem[] = [];
  const report: ReportTopologyProblem = (path, text) => problems.push({ path, text });
  checkRoles(topology, report);
  checkDuplicates(topology, report);
  checkEtcdTimes(topology, report);
  for (const [index, host] of topology.hosts.entries()) checkHost(topology, host, index, report);
  checkEtcdServers(topology, report);
  checkKubeVip(topology, report);
  checkProtectedHosts(topology.protect, topology.hosts, report);
  if (hasMovingVip(topology)) checkVip(topology, purpose, report);
  else checkEndpointWithoutVip(topology, purpose, report);
  if (purpose !== 'analysis') checkLabRequirements(topology, purpose, report);
  return problems;
}

/** Checks the rules that apply only if holdfast builds the cluster. */
function checkLabRequirements(
  topology: Topology,
  purpose: TopologyPurpose,
  report: ReportTopologyProblem,
): void {
  checkAddresses(topology, report);
  checkNetworks(topology, report);
  for (const [index, { roles }] of topology.hosts.entries()) {
    if (purpose === 'lab' || !roles.includes('balancer')) continue;
    report(
      ['hosts', index, 'roles'],
      'found balancer, expected master, node or etcd: on existing hosts, the key balancer puts HAProxy on the masters',
    );
  }
  checkBalancer(topology, report);
  if (topology.guard === 'on' && hostsWithRole(topology, 'balancer').length > 0)
    report(['guard'], 'found on, expected off: the guard runs on masters, but the balancers have the VIP');
}

/** On a control-plane node, the port of holdfast's HAProxy must not collide with the cluster's ports. */
function checkBalancer(topology: Topology, report: ReportTopologyProblem): void {
  const { haproxy: balancer, kubeVip, apiPort = API_PORT } = topology;
  if (!balancer || !vipCandidateHosts(topology).some(({ roles }) => roles.includes('master'))) return;
  if (kubeVip) report(['balancer'], 'found a balancer beside kube-vip, expected one of them in a lab');
  if ([apiPort, ETCD_PORT, ETCD_PEER_PORT].includes(balancer.port)) {
    report(
      ['balancer', 'port'],
      `found ${balancer.port}, which the cluster needs; expected a free port such as 8443`,
    );
  }
}

function checkRoles(topology: Topology, report: ReportTopologyProblem): void {
  const needed: Partial<Record<HostRole, string>> = {
    master: 'it runs the control plane',
    etcd: 'it stores the state of the cluster',
  };
  for (const [role, why] of Object.entries(needed)) {
    if (topology.hosts.some(({ roles }) => roles.includes(role as HostRole))) continue;
    report(['hosts'], `found no ${role}, expected at least one host with the role ${role}: ${why}`);
  }
}

function checkDuplicates(topology: Topology, report: ReportTopologyProblem): void {
  const requireUnique = (key: 'name' | 'address' | 'etcdName'): void => {
    const first = new Map<unknown, TopologyProblem['path']>();
    for (const { path, machine } of hostsAndObserver(topology)) {
      const value = (machine as Partial<HostPlan>)[key];
      const earlier = first.get(value);
      if (value === undefined) continue;
      if (!earlier) first.set(value, [...path, key]);
      else
        report(
          [...path, key],
          `found ${value}, already used by ${formatKeyPath(earlier)}; expected a unique value`,
        );
    }
  };
  requireUnique('name');
  requireUnique('address');
  requireUnique('etcdName');
}

function checkAddresses(topology: Topology, report: ReportTopologyProblem): void {
  const { network } = topology;
  const reserved = [
    ipaddr.IPv4.networkAddressFromCIDR(network).toString(),
    ipaddr.IPv4.broadcastAddressFromCIDR(network).toString(),
  ];
  for (const { path, machine } of hostsAndObserver(topology)) {
    const { address } = machine;
    const at = [...path, 'address'];
    if (!networkContains(network, address)) {
      report(
        at,
        `found ${address}, expected an address in network ${network}; change the address or the network`,
      );
    } else if (reserved.includes(address)) {
      report(at, `found ${address}, the network or broadcast address of ${network}; expected a host address`);
    }
  }
}

function checkVip(topology: Topology, purpose: TopologyPurpose, report: ReportTopologyProblem): void {
  const { address: vip, prefixLength } = topology.vip;
  const outside = vipCandidateHosts(topology)
    .map((master) => master.address)
    .filter((address) => !networkContains(`${vip}/${prefixLength}`, address));
  if (vip === topology.observer.address) {
    report(['vip'], `found ${vip}, the address of ${topology.observer.name}; expected an unused address`);
  } else if (purpose === 'analysis') {
    return;
  } else if (!networkContains(topology.network, vip)) {
    report(['vip'], `found ${vip}, expected an address in network ${topology.network}`);
  } else if (outside.length > 0 && prefixLength !== 32) {
    report(
      ['vip'],
      `found ${vip}/${prefixLength}, expected a VIP on the masters' network (not in the same subnet: ${outside.join(', ')}); ` +
        'choose an address in the same subnet as the masters, or a shorter prefix',
    );
  }
}

function checkEndpointWithoutVip(
  topology: Topology,
  purpose: TopologyPurpose,
  report: ReportTopologyProblem,
): void {
  const host = endpointHostOf(topology);
  const found = `found ${topology.vip.address}, ${host ? `the address of ${host.name}` : 'a loopback address'}`;
  const refuse = (expected: string): void => report(['vip'], `${found}; expected ${expected}`);
  const candidates = vipCandidateHosts(topology);
  if (topology.kubeVip) refuse('an unused address, which kube-vip can move');
  else if (topology.guard === 'on') refuse('an unused address, because the guard needs keepalived');
  else if (host) {
    const names = candidates.map(({ name }) => name).join(' or ');
    if (!candidates.includes(host)) refuse(`an unused address, or that of ${names}`);
  } else if (hostsWithRole(topology, 'balancer').length > 0)
    refuse('an address that leads to the hosts with the role balancer');
  else if (purpose === 'existing hosts')
    refuse(
      'an address that the observer reaches, because holdfast starts no balancer on an existing observer',
    );
  else if (!topology.balancer && !topology.provision)
    refuse('a balancer on each node with it: add its configuration to files, or set the key balancer');
}

function checkNetworks(topology: Topology, report: ReportTopologyProblem): void {
  const pairs = [
    ['podNetwork', 'network'],
    ['serviceNetwork', 'network'],
    ['serviceNetwork', 'podNetwork'],
  ] as const;
  for (const [one, other] of pairs) {
    const [network, second] = [topology[one], topology[other]];
    if (!networkContains(network, second) && !networkContains(second, network)) continue;
    report([one], `found ${network}, which overlaps ${other} ${second}; expected separate networks`);
  }
}

function checkHost(topology: Topology, host: HostPlan, index: number, report: ReportTopologyProblem): void {
  const { roles, priority } = host;
  const at = (key: keyof HostPlan, text: string): void => report(['hosts', index, key], text);
  if (new Set(roles).size < roles.length) at('roles', `found ${roles.join(', ')}, expected each role once`);
  const canHoldVip = roles.includes('master') || vipCandidateHosts(topology).includes(host);
  if (!canHoldVip && priority !== undefined) {
    at('priority', `found ${priority} on a host without the role master; remove it`);
  }
  for (const key of ['etcdName', 'etcdDataDir'] as const) {
    if (!roles.includes('etcd') && host[key] !== undefined) {
      at(key, `found ${host[key]} on a host without the role etcd; remove it or add the role`);
    }
  }
}

function checkEtcdServers(topology: Topology, report: ReportTopologyProblem): void {
  const others = hostsWithRole(topology, 'master').filter(({ roles }) => !roles.includes('etcd'));
  if (topology.etcdServers !== 'local' || others.length === 0) return;
  const names = others.map(({ name }) => name).join(', ');
  report(['etcdServers'], `found local, expected all: there is no etcd member on ${names}`);
}

function checkKubeVip({ kubeVip, guard, hosts }: Topology, report: ReportTopologyProblem): void {
  if (!kubeVip) return;
  const wrong = findInvalidLeaseTime(kubeVip);
  const key = wrong?.time === 'durationS' ? 'leaseDurationS' : wrong?.time;
  if (wrong && key) report(['vip', key], wrong.text);
  if (guard === 'on') report(['guard'], 'found on, expected off: the guard stops keepalived, not kube-vip');
  if (hosts.some(({ roles }) => roles.includes('balancer'))) {
    report(
      ['vip', 'by'],
      'found kube-vip, which runs on control-plane nodes, but the balancers have the VIP',
    );
  }
}

/** etcd refuses to start with an election timeout of less than five heartbeat intervals (etcd, server/embed/config.go: Validate). */
function checkEtcdTimes({ etcd }: Topology, report: ReportTopologyProblem): void {
  const { electionTimeoutMs, heartbeatIntervalMs } = { ...DEFAULT_ETCD_TIMES, ...etcd };
  if (electionTimeoutMs >= 5 * heartbeatIntervalMs) return;
  report(
    ['etcd', 'electionTimeoutMs'],
    `found ${electionTimeoutMs}, expected at least 5 heartbeat intervals of ${heartbeatIntervalMs} ms; ` +
      'increase it, or reduce heartbeatIntervalMs',
  );
}

/** Reports unknown names in `protect`, because a misspelled name would leave a host unprotected. */
export function checkProtectedHosts(
  protect: readonly string[] = [],
  hosts: readonly { readonly name: string }[],
  report: ReportTopologyProblem,
): void {
  const names = hosts.map(({ name }) => name);
  for (const [index, name] of protect.entries()) {
    if (names.includes(name)) continue;
    report(['protect', index], `found ${name}, expected one of the hosts ${names.join(', ')}`);
  }
}

/** Returns the hosts and the observer, each with its position in the topology file. */
function hostsAndObserver({ hosts, observer }: Topology): {
  readonly path: TopologyProblem['path'];
  readonly machine: HostPlan | Topology['observer'];
}[] {
  return [
    ...hosts.map((machine, index) => ({ path: ['hosts', index], machine })),
    { path: ['observer'], machine: observer },
  ];
}

/** Formats a path such as ["hosts", 2, "address"] as "hosts[2].address". */
export function formatKeyPath(path: TopologyProblem['path']): string {
  return path.reduce<string>((text, part) => {
    if (typeof part === 'number') return `${text}[${part}]`;
    return text === '' ? part : `${text}.${part}`;
  }, '');
}
