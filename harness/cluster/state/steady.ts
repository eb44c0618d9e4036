// Steady state: the conditions that must hold before a fault is injected, and again afterwards.
import {
  kubernetesNodeHosts,
  type Description,
  type HostPlan,
  hostsWithRole,
  isBalancerProgram,
  vipCandidateHosts,
} from '../../domain/description.ts';
import { etcdEndpoints } from '../../domain/etcd-shell.ts';
import {
  hasOwnDesign,
  missingRequirement,
  type ClusterRequirement,
  releaseFactsOf,
} from '../../domain/facts.ts';
import { ETCD_PEER_PORT } from '../../domain/ports.ts';
import { hasUserDns } from '../../domain/topology/owners.ts';
import { isRunningInVitals } from '../../record/vitals-keys.ts';
import { asError } from '../../util/errors.ts';
import type { PollResult } from '../../util/wait.ts';
import type { Cluster } from '../cluster.ts';
import { findUnreadyParts } from './application.ts';
import { type EtcdPeerLinkState, hasTwoFollowers } from './etcd-links.ts';
import { type HostStatePart, type HostStates, readHostStates } from './host-state.ts';
import { findUnreadyNetworkPods } from './pod-network.ts';
import { candidatesWithout, findPreferredVipHolder, type VipProgram } from './vip-candidates.ts';
import { readVipArpState, staleArpEntriesIn } from './vip-neighbours.ts';

/**
 * The result of checking one condition. undefined means that the condition holds, `because` explains why it was not checked, and anything
 * else describes what is wrong.
 */
type ConditionCheckResult = string | FailureOnHosts | { readonly because: string } | undefined;

/** A failed condition, together with the hosts on which it fails. */
interface FailureOnHosts {
  readonly instead: string;
  /** A recheck needs to inspect only these hosts to see whether the condition still fails. */
  readonly hosts: readonly string[];
}

interface SteadyStateCondition {
  readonly needs?: readonly ClusterRequirement[];
  /** Limits the condition to certain clusters. By default, it applies to all clusters. */
  readonly appliesTo?: (topology: Description) => boolean;
  /** Set if the check needs only API requests and runs no commands on hosts. */
  readonly asksApi?: true;
  /** Set if the check needs only this part of the hosts' state. */
  readonly reads?: HostStatePart;
  readonly check: (cluster: Cluster, inspected: () => Promise<HostStates>) => Promise<ConditionCheckResult>;
}

/** Twice the interval of kubelet's heartbeats. */
const MAX_HEARTBEAT_AGE_S = 20;

export const APPLICATION_CONDITION = 'the application is ready';

/** A host that a commit adds may take the VIP before the lab has been read again. */
const knowsAllHosts = ({ newHosts }: Description): boolean => newHosts === undefined;

const STEADY_STATE_CONDITIONS: Readonly<Record<string, SteadyStateCondition>> = {
  /**
   * This fails if a kubelet has just started or has not reached the API recently. The API then still shows the node's old state, because a
   * node becomes NotReady only after 40 s or more. After a network failure, kubelet can take that long to notice that its connection is
   * dead.
   */
  'every kubelet reports to the API': {
    reads: 'kubelet',
    check: async (cluster, inspected) => {
      const { kubeletSettlesS } = releaseFactsOf(cluster.topology);
      const [hosts, reportedMs] = await Promise.all([inspected(), cluster.heartbeatsMs()]);
      const silent = kubernetesNodeHosts(cluster.topology).filter(({ name }) => {
        const kubelet = hosts.get(name)?.kubelet;
        if (!kubelet) return false;
        if (kubelet.ageS < kubeletSettlesS) return true;
        const sinceS = kubelet.nowS - Math.min(kubelet.ageS, MAX_HEARTBEAT_AGE_S);
        return (reportedMs.get(name) ?? 0) <= sinceS * 1000;
      });
      const [first] = silent;
      return first && { instead: `waiting for ${hostNames(silent).join(', ')}`, hosts: [first.name] };
    },
  },
  // After a reboot or a network failure, the API can show the old state of a pod for another 10 s.
  'control-plane processes run': {
    reads: 'containers',
    check: async (cluster, inspected) => {
      const [hosts, { ready, containers }] = await Promise.all([inspected(), cluster.controlPlanePods()]);
      const ended = containers.filter(({ pod, host, ids }) => {
        const running = hosts.get(host)?.containers;
        return running && ready.includes(pod) && ids.some((id) => !running.includes(id));
      });
      const [first] = ended;
      return first && { instead: `ended: ${ended.map(({ pod }) => pod).join(', ')}`, hosts: [first.host] };
    },
  },
  'all nodes Ready': {
    asksApi: true,
    check: async (cluster) => {
      const { ready } = await cluster.nodeStates();
      const names = hostNames(kubernetesNodeHosts(cluster.topology));
      return problemListing(
        'not Ready:',
        names.filter((name) => !ready.includes(name)),
      );
    },
  },
  'no pod of the pod network missing': {
    appliesTo: (topology) => !hasOwnDesign(topology),
    check: async (cluster, inspected) =>
      problemListing('not ready:', await findUnreadyNetworkPods(cluster, inspected)),
  },
  'all logapi replicas available': {
    asksApi: true,
    needs: ['workload'],
    check: async (cluster) => {
      const { wanted, available } = await cluster.logapiReplicas();
      return wanted > 0 && available === wanted ? undefined : `${available} of ${wanted} available`;
    },
  },
  [APPLICATION_CONDITION]: {
    asksApi: true,
    appliesTo: ({ application }) => application !== undefined,
    check: async (cluster) =>
      problemListing(
        'not ready:',
        (await findUnreadyParts(cluster)).map(({ name }) => name),
      ),
  },
  'logapi answers on every node': {
    needs: ['workload'],
    check: async (cluster) => problemListing('not on', await cluster.nodesWithoutLogapi()),
  },
  'VIP on the preferred master alone': {
    needs: ['vip'],
    appliesTo: knowsAllHosts,
    reads: 'vip',
    check: async (cluster, inspected) => {
      const hosts = await inspected();
      const holders = [...hosts].flatMap(([name, { vip }]) => (vip.holds ? [name] : []));
      const preferred = await findPreferredVipHolder(cluster, hosts);
      const isRight = preferred === undefined || holders[0] === preferred;
      if (holders.length === 1 && isRight) return undefined;
      const instead = `held by ${holders.join(', ') || 'no master'}, expected ${preferred ?? 'exactly one master'}`;
      return { instead, hosts: hostNames(vipCandidateHosts(cluster.topology)) };
    },
  },
  // Even when the VIP is on the right node, clients may still send their packets to the previous holder.
  'API answers through the VIP': { check: (cluster) => cluster.vipError() },
  'every host sends to the holder of the VIP': {
    needs: ['vip'],
    appliesTo: knowsAllHosts,
    check: async ({ testbed }, inspected) => {
      const observer = await readVipArpState(testbed.observer, testbed.descriptor.topology.vip.address);
      const views = [...(await inspected())].map(([name, { vip }]) => [name, vip] as const);
      const misled = staleArpEntriesIn(new Map([...views, observer]));
      return misled
        ? problemListing('outdated ARP entry on', misled.hosts)
        : 'not exactly one master holds it';
    },
  },
  'keepalived runs on every master': {
    needs: ['vrrp', 'vip master'],
    check: processRunningCheck('keepalived'),
  },
  'keepalived runs on every balancer': {
    needs: ['vrrp'],
    appliesTo: (topology) => missingRequirement(topology, ['vip master']) !== undefined,
    check: processRunningCheck('keepalived'),
  },
  // Only the hosts on which the survey found the balancer count, because some clusters start it only on the host that takes the VIP.
  'the load balancer runs': {
    appliesTo: ({ cluster }) => cluster.components.some(({ program }) => isBalancerProgram(program)),
    check: async ({ topology }, inspected) => {
      const hosts = await inspected();
      const stopped = topology.cluster.components.filter(
        ({ host, program, unit }) =>
          isBalancerProgram(program) &&
          !isRunningInVitals(hosts.get(host)?.lives[unit === undefined ? program : `${unit}.service`]),
      );
      return problemListing(
        'not on',
        stopped.map(({ host }) => host),
      );
    },
  },
  // kube-vip exits when it loses its lease, and kubelet restarts it with a growing back-off.
  'kube-vip runs on every master': { needs: ['kube-vip'], check: processRunningCheck('kube-vip') },
  // The live DNS is checked, because a scenario may have deployed a different variant than the topology names.
  'no pod of kube-dns missing': {
    asksApi: true,
    check: async (cluster) => {
      const { dns = 'none' } = cluster.topology;
      const replicas = await cluster.dnsReplicas();
      if (!replicas && hasUserDns(cluster.topology)) return { because: 'no workload has its usual label' };
      if (!replicas) return dns === 'none' ? undefined : 'kube-dns is not deployed';
      const { wanted, available } = replicas;
      // On a cluster that uses another DNS, kube-dns may be scaled to zero on purpose.
      const isWanted = wanted > 0 || dns === 'none';
      return isWanted && available === wanted ? undefined : `${available} of ${wanted} available`;
    },
  },
  'all etcd members healthy': {
    check: async (cluster) => {
      const healthy = await cluster.etcdHealthy();
      const missing = etcdEndpoints(cluster.topology).filter((endpoint) => !healthy.includes(endpoint));
      return problemListing('not healthy:', missing);
    },
  },
  'etcd members reach each other': {
    appliesTo: hasTwoFollowers,
    check: async ({ topology }, inspected) => {
      const [hosts, members] = [await inspected(), hostNames(hostsWithRole(topology, 'etcd'))];
      const where = (links: EtcdPeerLinkState): readonly string[] =>
        members.filter((name) => hosts.get(name)?.etcdLinks === links);
      const [stuck, unknown] = [where('stuck'), where('unknown')];
      // Waiting does not fix a path that is known to be blocked. The safety rules refuse the faults that would then break the quorum.
      const closed = topology.cluster.defects?.find(({ id }) => id === 'path-between-members');
      if (closed) return { because: closed.what };
      if (stuck.length > 0) return { instead: `messages are stuck on ${stuck.join(', ')}`, hosts: stuck };
      if (unknown.length === 0) return undefined;
      return { because: `no connection on port ${ETCD_PEER_PORT} on ${unknown.join(', ')}` };
    },
  },
  // Apiservers are checked directly, because another distribution or a user's manifest may run them without a readiness probe.
  'every apiserver is ready': {
    asksApi: true,
    appliesTo: (topology) => !hasOwnDesign(topology),
    check: async (cluster) => problemListing('not on', await cluster.mastersNotReady()),
  },
  'control-plane pods of every master Ready': {
    asksApi: true,
    check: async (cluster) => {
      const { ready, notReady } = await cluster.controlPlanePods();
      if (ready.length + notReady.length > 0) return problemListing('not Ready:', notReady);
      return { because: 'no master runs its control plane as static pods' };
    },
  },
};

function processRunningCheck(process: VipProgram): SteadyStateCondition['check'] {
  return async ({ topology }, inspected) =>
    problemListing('not on', hostNames(candidatesWithout(process, topology, await inspected())));
}

function hostNames(hosts: readonly HostPlan[]): readonly string[] {
  return hosts.map(({ name }) => name);
}

function problemListing(what: string, names: readonly string[]): string | undefined {
  return names.length === 0 ? undefined : `${what} ${names.join(', ')}`;
}

function applicableConditions({
  topology,
}: Cluster): readonly (readonly [name: string, SteadyStateCondition])[] {
  return Object.entries(STEADY_STATE_CONDITIONS).filter(
    ([, { needs, appliesTo }]) => !missingRequirement(topology, needs) && (appliesTo?.(topology) ?? true),
  );
}

export interface SteadyStateReport {
  readonly ok: boolean;
  /** One line of text per condition, with its result. */
  readonly findings: readonly string[];
  /** Conditions that do not hold. */
  readonly broken: readonly ConditionStatus[];
  /** The inspected host states, or undefined if a host was unreachable. */
  readonly hosts: HostStates | undefined;
}

/** Checks every condition once. A condition whose check throws counts as failed. */
export async function inspectSteadyState(cluster: Cluster): Promise<SteadyStateReport> {
  const inspected = readHostStates(cluster.testbed);
  const conditions = applicableConditions(cluster);
  const inspectWhere = (asksApi: boolean): Promise<readonly ConditionStatus[]> =>
    Promise.all(
      conditions
        .filter(([, condition]) => (condition.asksApi ?? false) === asksApi)
        .map((condition) => evaluateCondition(cluster, condition, () => inspected)),
    );
  const hostResults = await inspectWhere(false);
  // The API is checked after the hosts, because it may show an old state until every kubelet has reported. This also gives a pod that has
  // just started time to appear.
  const answers = [...hostResults, ...(await inspectWhere(true))];
  const broken = answers.filter(({ ok }) => !ok);
  const hosts = await inspected.catch(() => undefined);
  return { ok: broken.length === 0, findings: answers.map(({ line }) => line), broken, hosts };
}

/**
 * Returns a polling function for `waitFor`, which yields the full report once all conditions hold, or else the first failing condition.
 * Commands on hosts slow down a cluster that is recovering on the same machine. The cheap conditions therefore come first, and the full
 * inspection runs only once they hold.
 */
export function createSteadyStatePoller(cluster: Cluster): () => Promise<SteadyStatePollResult> {
  const conditions = applicableConditions(cluster);
  const cheap = [
    ...conditions.filter(([, one]) => one.asksApi),
    ...conditions.filter(([, one]) => one.reads),
  ];
  let awaited: ConditionStatus | undefined;
  return async () => {
    // The condition that failed last comes first, so that most polls end after one check.
    const last = conditions.filter(([name]) => name === awaited?.condition);
    for (const condition of new Set([...last, ...cheap])) {
      const hosts = last.includes(condition) ? awaited?.hosts : undefined;
      const found = await evaluateCondition(cluster, condition, () =>
        readHostStates(cluster.testbed, hosts, condition[1].reads),
      );
      if (found.ok) continue;
      awaited = found;
      return toFailedAttempt(found);
    }
    const findings = await inspectSteadyState(cluster);
    [awaited] = findings.broken;
    return awaited ? toFailedAttempt(awaited) : { done: findings };
  };
}

export type SteadyStatePollResult = PollResult<SteadyStateReport> & {
  /** The name of the condition that does not hold yet. */
  readonly condition?: string;
};

function toFailedAttempt({ condition, line }: ConditionStatus): SteadyStatePollResult {
  return { missing: line, condition };
}

interface ConditionStatus {
  readonly condition: string;
  readonly ok: boolean;
  readonly line: string;
  /** The hosts that a recheck of this condition must inspect. If absent, a recheck inspects all hosts. */
  readonly hosts?: readonly string[];
}

async function evaluateCondition(
  cluster: Cluster,
  [name, { check }]: readonly [name: string, SteadyStateCondition],
  inspected: () => Promise<HostStates>,
): Promise<ConditionStatus> {
  const found = await check(cluster, inspected).catch((thrown: unknown) => asError(thrown).message);
  if (typeof found === 'string') return { condition: name, ok: false, line: `${name}: no, ${found}` };
  if (found && 'hosts' in found) {
    return { condition: name, ok: false, line: `${name}: no, ${found.instead}`, hosts: found.hosts };
  }
  return {
    condition: name,
    ok: true,
    line: found ? `${name}: not checked, ${found.because}` : `${name}: yes`,
  };
}
