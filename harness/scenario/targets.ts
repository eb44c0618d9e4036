// Resolves the targets of faults: host names, positions such as master2, and roles such as vip-holder.
import type { Cluster } from '../cluster/cluster.ts';
import { type Description, type HostRole, hostsWithRole, vipCandidateHosts } from '../domain/description.ts';
import { endpointHostOf } from '../domain/endpoint.ts';
import { hasVipHolder, missingRequirement } from '../domain/facts.ts';
import { toleratedFailures } from '../domain/quorum.ts';
import { hostAliases } from '../domain/topology/host-names.ts';
import { isZoneTarget, hostsByZoneTarget } from '../domain/zones.ts';
import { EnvironmentError, HoldfastError, UsageError } from '../util/errors.ts';
import { unknownNameError } from '../util/suggest.ts';
import {
  hostsOfPodTarget,
  isPodTarget,
  parsePodTarget,
  type PodLookup,
  splitTargetList,
} from './pod-targets.ts';

/** Returns the next random number in [0, 1), derived from the seed of the run. */
export type RandomSource = () => number;

/** Finds the hosts that have a role, either in the running cluster or from the topology alone. */
export type RoleLookup = Pick<Cluster, 'topology' | 'vipHolders' | 'etcdLeader' | 'leaseHolder'> & PodLookup;

export interface TargetContext {
  readonly cluster: RoleLookup;
  readonly random: RandomSource;
  /** The hosts that a fault keeps off or frozen. Targets that choose one of several hosts skip these hosts. */
  readonly away?: readonly string[];
}

type TargetSelector = (context: TargetContext) => readonly string[] | Promise<readonly string[]>;

const selectHostsWithRole =
  (role: HostRole) =>
  ({ cluster }: TargetContext): readonly string[] =>
    hostsWithRole(cluster.topology, role).map(({ name }) => name);
const selectControlPlaneNodes = selectHostsWithRole('master');
const selectEtcdMembers = selectHostsWithRole('etcd');
const selectVipHosts = ({ cluster }: TargetContext): readonly string[] =>
  vipCandidateHosts(cluster.topology).map(({ name }) => name);
const selectAllHosts: TargetSelector = ({ cluster }) => cluster.topology.hosts.map(({ name }) => name);

const TARGET_SELECTORS = {
  'vip-holder': ['the host that holds the VIP', selectVipHolder],
  standby: [
    'the next host in line for the VIP',
    async (context) => withoutOffOrFrozenHosts(context, await selectStandbys(context)).slice(0, 1),
  ],
  standbys: ['all hosts that could hold the VIP but do not', selectStandbys],
  'vip-hosts': [
    'all hosts that can hold the VIP: the balancers, or else the control-plane nodes',
    selectVipHosts,
  ],
  'endpoint-host': [
    'the host whose own address is that of the API, in a lab without a VIP',
    ({ cluster }) => [endpointHostOf(cluster.topology)?.name ?? []].flat(),
  ],
  masters: ['all control-plane nodes', selectControlPlaneNodes],
  nodes: ['all workers', selectHostsWithRole('node')],
  all: ['all hosts', selectAllHosts],
  'etcd-leader': ['the host of the etcd leader', selectEtcdLeader],
  'etcd-follower': ['the host of the first etcd follower', selectEtcdFollower],
  'etcd-members': ['all etcd members', selectEtcdMembers],
  minority: ['as many etcd members as may fail without losing quorum, but at least one', selectEtcdMinority],
  'controller-manager-leader': [
    'the control-plane node of the leading controller-manager',
    (context) => selectLeaseHolder(context, 'kube-controller-manager'),
  ],
  'scheduler-leader': [
    'the control-plane node of the leading scheduler',
    (context) => selectLeaseHolder(context, 'kube-scheduler'),
  ],
  random: ['a random host, chosen by the seed', (context) => selectRandomHost(context, selectAllHosts)],
  'random-master': [
    'a random control-plane node, chosen by the seed',
    (context) => selectRandomHost(context, selectControlPlaneNodes),
  ],
} satisfies Record<string, readonly [summary: string, select: TargetSelector]>;

/** A role such as vip-holder, a position such as master2, a zone such as zone:a, or pods such as pods:shop/app=db. */
export type Target =
  keyof typeof TARGET_SELECTORS | `master${number}` | `node${number}` | `zone:${string}` | `pods:${string}`;
export type Targets = Target | readonly Target[];
const HOST_POSITION_PATTERN = /^(master|node)\d+$/;

/** Thrown if a target names a position that the topology does not have, such as master7. */
export class MissingHostError extends EnvironmentError {}

export const TARGET_SUMMARIES = [
  ...Object.entries(TARGET_SELECTORS).map(([name, [summary]]) => ({ name, summary })),
  { name: 'zone:<name>', summary: 'all hosts with that zone in the topology' },
  {
    name: 'pods:<namespace>/<labels>',
    summary: 'the hosts of the running pods with these labels, such as pods:shop/app=db,role=master',
  },
];

/**
 * Resolves targets without access to the cluster. Returns undefined if one of the targets is a role, or names pods.
 * @throws UsageError for an unknown name
 */
export function resolveTargetsOffline(topology: Description, text: string): readonly string[] | undefined {
  const aliases = hostAliases(topology);
  const hosts = splitTargetList(text).flatMap((part) => {
    if (isZoneTarget(part)) return hostsOfZone(topology, part);
    if (isPodTarget(part)) parsePodTarget(part);
    else if (!aliases.has(part) && !isRoleTarget(part)) throw unknownTargetError(topology, part);
    return aliases.get(part);
  });
  return hosts.every((host) => host !== undefined) ? [...new Set(hosts)] : undefined;
}

/**
 * Resolves host names, positions and roles to a list of hosts without duplicates. A position such as master2 is the second control-plane
 * node in the topology.
 * @param target a list, or a comma-separated text
 * @throws UsageError for an unknown name, EnvironmentError for a position or role that the topology does not have, or HoldfastError if no
 * host currently has the role
 */
export async function resolveTargets(
  context: TargetContext,
  target: string | readonly string[],
): Promise<readonly string[]> {
  const hosts: string[] = [];
  // YAML splits [pods:shop/a=1,b=2] at the comma, so a list is joined and split again.
  const parts = typeof target === 'string' || target.length > 0 ? splitTargetList(String(target)) : [];
  // "masters, nodes" means all Kubernetes nodes, so it must also work in a cluster without workers.
  const isCompact = parts.includes('masters') && selectHostsWithRole('node')(context).length === 0;
  for (const part of parts.filter((one) => !(isCompact && one === 'nodes')))
    hosts.push(...(await resolveSingleTarget(context, part)));
  return [...new Set(hosts)];
}

export function isRoleTarget(text: string): text is keyof typeof TARGET_SELECTORS {
  return Object.hasOwn(TARGET_SELECTORS, text);
}

const STATIC_ROLE_TARGETS: readonly Target[] = [
  'masters',
  'vip-hosts',
  'nodes',
  'all',
  'etcd-members',
  'minority',
];

/** Returns whether a comma-separated list of targets may resolve to different hosts the next time. */
export function canResolveToOtherHosts(text: string): boolean {
  return splitTargetList(text).some(
    (part) => isPodTarget(part) || (isRoleTarget(part) && !STATIC_ROLE_TARGETS.includes(part)),
  );
}

function unknownTargetError(topology: Description, part: string): Error {
  return unknownNameError('target', part, [
    ...hostAliases(topology).keys(),
    ...Object.keys(TARGET_SELECTORS),
  ]);
}

function hostsOfZone(topology: Description, target: `zone:${string}`): readonly string[] {
  const zones = hostsByZoneTarget(topology);
  const hosts = zones.get(target);
  if (hosts) return hosts;
  if (zones.size > 0) throw unknownNameError('target', target, [...zones.keys()]);
  throw new UsageError(`${target}: ${topology.name} has no zones`, {
    hint: 'give each host of the topology a zone (docs/topology.md)',
  });
}

async function resolveSingleTarget(context: TargetContext, part: string): Promise<readonly string[]> {
  const { topology } = context.cluster;
  const named = hostAliases(topology).get(part);
  if (named !== undefined) return [named];
  if (isZoneTarget(part)) return hostsOfZone(topology, part);
  if (isPodTarget(part)) return hostsOfPodTarget(context.cluster, part, context.away ?? []);
  if (HOST_POSITION_PATTERN.test(part)) throw new MissingHostError(`${topology.name} has no ${part}`);
  if (!isRoleTarget(part)) throw unknownTargetError(topology, part);
  const [summary, select] = TARGET_SELECTORS[part];
  const hosts = await select(context);
  if (hosts.length === 0)
    throw new EnvironmentError(`${topology.name} has no host for the target ${part} (${summary})`);
  return hosts;
}

async function selectVipHolder({ cluster }: TargetContext): Promise<readonly string[]> {
  const missing = missingRequirement(cluster.topology, ['vip']);
  if (missing !== undefined) throw new EnvironmentError(missing);
  const holders = await cluster.vipHolders();
  if (holders.length === 1) return holders;
  throw new HoldfastError(`expected exactly one VIP holder, found ${holders.join(', ') || 'none'}`);
}

/**
 * Returns all control-plane nodes if the API's address belongs to an external load balancer, and no hosts if the VIP holder is not one
 * of the known candidates.
 */
async function selectStandbys(context: TargetContext): Promise<readonly string[]> {
  if (!hasVipHolder(context.cluster.topology)) return selectControlPlaneNodes(context);
  const names = selectVipHosts(context);
  const [holder = ''] = await selectVipHolder(context);
  return names.includes(holder) ? names.filter((name) => name !== holder) : [];
}

async function selectEtcdLeader(context: TargetContext): Promise<readonly string[]> {
  if (selectEtcdMembers(context).length === 0)
    throw new EnvironmentError('no known host of this cluster runs etcd');
  const leader = await context.cluster.etcdLeader();
  if (leader === undefined) throw new HoldfastError('etcd has no leader at the moment');
  return [leader];
}

async function selectEtcdFollower(context: TargetContext): Promise<readonly string[]> {
  const [leader] = await selectEtcdLeader(context);
  return withoutOffOrFrozenHosts(context, selectEtcdMembers(context))
    .filter((name) => name !== leader)
    .slice(0, 1);
}

function selectEtcdMinority(context: TargetContext): readonly string[] {
  const all = selectEtcdMembers(context);
  return all.slice(0, Math.max(1, toleratedFailures(all.length)));
}

async function selectLeaseHolder(context: TargetContext, lease: string): Promise<readonly string[]> {
  const { cluster } = context;
  const holder = await cluster.leaseHolder(lease);
  if (holder === undefined) throw new HoldfastError(`the lease ${lease} has no holder at the moment`);
  if (!selectControlPlaneNodes(context).includes(holder)) {
    throw new HoldfastError(
      `the lease ${lease} is held by ${holder}, which is not the name of a control-plane node`,
    );
  }
  return [holder];
}

async function selectRandomHost(context: TargetContext, select: TargetSelector): Promise<readonly string[]> {
  const hosts = withoutOffOrFrozenHosts(context, await select(context));
  const index = Math.floor(context.random() * hosts.length);
  return hosts.slice(index, index + 1);
}

function withoutOffOrFrozenHosts({ away = [] }: TargetContext, hosts: readonly string[]): readonly string[] {
  return hosts.filter((host) => !away.includes(host));
}
