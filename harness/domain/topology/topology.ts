// A topology: the plan from which holdfast builds a lab. read-topology.ts reads and validates the files.
import { HoldfastError } from '../../util/errors.ts';
import {
  type BalancerTimes,
  type ClusterDescription,
  type ClusterTimers,
  type Description,
  hostsWithRole,
  type KubeVipLease,
} from '../description.ts';
import { DEFAULT_ETCD_TIMES, DEFAULT_TIMERS_MS } from '../facts.ts';
import { KUBE_VIP_LEASE, type KubeVipTimes } from '../kube-vip.ts';
import { API_PORT } from '../ports.ts';
import { DEFAULT_VERSION, releaseFacts } from '../release-facts.ts';

/** Where kube-vip comes from, if it has the VIP of a lab, and the times of its lease. */
export interface KubeVipPlan extends KubeVipTimes {
  /** Name of its image. */
  readonly image: string;
  /** Path of the program on this machine; holdfast then makes the image. */
  readonly program?: string;
}

export interface KeepalivedPlan {
  readonly virtualRouterId: number;
  /** Fractions require VRRP version 3. */
  readonly advertIntervalS: number;
  /** Not used with version 3, which has no authentication. */
  readonly authPass: string;
  /** Seconds between repeated gratuitous ARPs of the VIP holder; 0 or absent: no repetition, keepalived's default. */
  readonly garpMasterRefreshS?: number;
  readonly check: {
    readonly intervalS: number;
    readonly weight: number;
    /** Default: 1, as in keepalived. */
    readonly fall?: number;
    readonly rise?: number;
  };
}

export interface HaproxyPlan {
  readonly port: number;
  /** Between two health checks of an apiserver. */
  readonly intervalS: number;
  /** Failed checks until an apiserver is down. */
  readonly fall: number;
}

/** Default: etcd's own. */
export interface EtcdPlan {
  readonly electionTimeoutMs?: number;
  readonly heartbeatIntervalMs?: number;
}

export interface Topology extends Omit<Description, 'cluster'> {
  readonly network: string;
  readonly podNetwork: string;
  readonly serviceNetwork: string;
  readonly keepalived: KeepalivedPlan;
  /** Set if kube-vip has the VIP instead of keepalived. */
  readonly kubeVip?: KubeVipPlan;
  readonly etcd?: EtcdPlan;
  /** The settings from which the times of `balancer` follow, unless they were read from the user's haproxy.cfg. */
  readonly haproxy?: HaproxyPlan;
  /** HAProxy behind the VIP. */
  readonly balancer?: BalancerTimes & {
    /** On which clients reach it. */
    readonly port: number;
  };
  /** local: each apiserver uses only the etcd member on its own host. Default: all. */
  readonly etcdServers?: 'local' | 'all';
  /** Set once it is chosen. */
  readonly kubernetesVersion?: string;
}

/** A topology with its description. */
export interface Plan extends Topology {
  readonly cluster: ClusterDescription;
}

/** As holdfast would build it. Call it again after each change of the topology. */
export function describePlan(topology: Topology): Plan {
  const { balancer, kubeVip, etcdServers, kubernetesVersion = DEFAULT_VERSION } = topology;
  const { isHealthPublic, runtime } = releaseFacts(kubernetesVersion);
  const [masters = [], members = []] = (['master', 'etcd'] as const).map((role) =>
    hostsWithRole(topology, role).map(({ name }) => name),
  );
  const servers = masters.map(
    (name) => [name, etcdServers === 'local' && members.includes(name) ? [name] : members] as const,
  );
  const cluster: ClusterDescription = {
    ...{
      isLab: true,
      isPlanned: true,
      kubernetesVersion,
      runtime,
      components: [],
      unknown: [],
      apiPort: API_PORT,
    },
    ...(balancer && { balancer, endpointPort: balancer.port }),
    ...(!isHealthPublic && { health: 'authenticated' }),
    etcd: { servers: Object.fromEntries(servers) },
    timers: plannedTimers(kubernetesVersion, topology.etcd),
    vip: kubeVip ? { by: 'kube-vip', lease: leaseOf(kubeVip) } : { by: 'keepalived' },
    hasWorkload: hostsWithRole(topology, 'node').length > 0,
  };
  return { ...topology, cluster };
}

function leaseOf({ durationS, renewDeadlineS, retryPeriodS }: KubeVipPlan): KubeVipLease {
  return { name: KUBE_VIP_LEASE, durationS, renewDeadlineS, retryPeriodS, from: 'topology' };
}

function plannedTimers(
  version: string,
  { electionTimeoutMs, heartbeatIntervalMs }: EtcdPlan = {},
): ClusterTimers {
  const { nodeGraceMs: nodeGrace } = releaseFacts(version);
  const defaults = { ...DEFAULT_TIMERS_MS, nodeGrace, etcdHeartbeat: DEFAULT_ETCD_TIMES.heartbeatIntervalMs };
  const set: Readonly<Record<string, number | undefined>> = {
    etcdElection: electionTimeoutMs,
    etcdHeartbeat: heartbeatIntervalMs,
  };
  return Object.fromEntries(
    Object.entries(defaults).map(([name, value]) => [
      name,
      { value: set[name] ?? value, from: set[name] === undefined ? 'default' : 'topology' },
    ]),
  );
}

/** The record of a lab has its topology beside its description, and that of an attached cluster what a survey found of it. */
export function planIn(description: Description): Plan {
  if ('podNetwork' in description) return description as Plan;
  throw new HoldfastError(`${description.name}: only its API is known`);
}
