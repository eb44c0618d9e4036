// A topology: the plan from which holdfast builds a lab. read-topology.ts reads and validates the files.
import { HoldfastError } from '../../util/errors.ts';
import {
  type BalancerTimes,
  type ClusterComponent,
  type ClusterDescription,
  type ClusterTimers,
  type Description,
  hostsWithRole,
  type KubeVipLease,
} from '../description.ts';
import { hasMovingVip, hasLoopbackEndpoint } from '../endpoint.ts';
import { DEFAULT_ETCD_TIMES, DEFAULT_TIMERS_MS } from '../facts.ts';
import { KUBE_VIP_LEASE_NAME, type KubeVipTimes } from '../kube-vip.ts';
import { API_PORT } from '../ports.ts';
import { DEFAULT_KUBERNETES_VERSION, releaseFacts } from '../release-facts.ts';

/** kube-vip's image and lease times, for a lab in which kube-vip manages the VIP. */
export interface KubeVipPlan extends KubeVipTimes {
  readonly image: string;
  /** The path of a kube-vip binary on this machine. If it is set, holdfast builds the image from that binary. */
  readonly program?: string;
}

export interface KeepalivedPlan {
  readonly virtualRouterId: number;
  /** An interval that is not a whole number of seconds requires VRRP version 3. */
  readonly advertIntervalS: number;
  /** The password is not used with VRRP version 3, which has no authentication. */
  readonly authPass: string;
  /**
   * The interval at which the VIP holder repeats its gratuitous ARPs. If it is 0 or absent, they are not repeated (keepalived's default).
   */
  readonly garpMasterRefreshS?: number;
  readonly check: {
    readonly intervalS: number;
    readonly weight: number;
    /** The number of failures in a row until the check counts as failed. Default: 1, as in keepalived. */
    readonly fall?: number;
    readonly rise?: number;
  };
}

export interface HaproxyPlan {
  readonly port: number;
  /** The time between two health checks of an apiserver. */
  readonly intervalS: number;
  /** The number of failed checks until an apiserver is marked down. */
  readonly fall: number;
}

/** A missing value means etcd's own default. */
export interface EtcdPlan {
  readonly electionTimeoutMs?: number;
  readonly heartbeatIntervalMs?: number;
}

export interface Topology extends Omit<Description, 'cluster'> {
  readonly network: string;
  readonly podNetwork: string;
  readonly serviceNetwork: string;
  readonly keepalived: KeepalivedPlan;
  /** Set if kube-vip manages the VIP instead of keepalived. */
  readonly kubeVip?: KubeVipPlan;
  readonly etcd?: EtcdPlan;
  /** The HAProxy settings from which the times in `balancer` are derived, unless those times were read from the user's haproxy.cfg. */
  readonly haproxy?: HaproxyPlan;
  /** Set if HAProxy runs behind the VIP. */
  readonly balancer?: BalancerTimes & {
    /** The port on which clients reach HAProxy. */
    readonly port: number;
  };
  /** With "local", each apiserver uses only the etcd member on its own host. Default: all. */
  readonly etcdServers?: 'local' | 'all';
  /** The etcd members that the user's files name for the apiserver of a host. They win over `etcdServers`. An empty list means unknown. */
  readonly etcdServersByHost?: Readonly<Record<string, readonly string[]>>;
  /** Set if kubeadm runs etcd as static pods, with TLS. Otherwise etcd is a systemd unit. */
  readonly hasEtcdPods?: true;
  /** The apiservers' port, if the user's documents for kubeadm change it. */
  readonly apiPort?: number;
  /** The folder of the cluster's certificates, if the user's documents for kubeadm change it. */
  readonly certificatesDir?: string;
  /** How the user's documents for kubeadm name the VIP. */
  readonly endpoint?: { readonly name?: string; readonly port: number };
  /** The timers that the user's documents for kubeadm set. */
  readonly timers?: ClusterTimers;
  /** Absent until a Kubernetes version has been chosen for the lab. */
  readonly kubernetesVersion?: string;
}

/** A topology together with the description of the cluster that it produces. */
export interface DescribedTopology extends Topology {
  readonly cluster: ClusterDescription;
}

/** Describes the cluster that holdfast would build from a topology. Call this function again after each change to the topology. */
export function describePlan(topology: Topology): DescribedTopology {
  const { balancer, etcdServers, kubernetesVersion = DEFAULT_KUBERNETES_VERSION } = topology;
  const { apiPort = API_PORT, endpoint, hasEtcdPods } = topology;
  const endpointPort = endpoint?.port ?? balancer?.port;
  const { isHealthPublic, runtime } = releaseFacts(kubernetesVersion);
  const [masters = [], members = []] = (['master', 'etcd'] as const).map((role) =>
    hostsWithRole(topology, role).map(({ name }) => name),
  );
  const servers = masters.flatMap((name) => {
    const planned = etcdServers === 'local' && members.includes(name) ? [name] : members;
    const named = topology.etcdServersByHost?.[name];
    return named?.length === 0 ? [] : [[name, named ?? planned] as const];
  });
  const cluster: ClusterDescription = {
    isLab: true,
    isPlanned: true,
    kubernetesVersion,
    runtime,
    components: hasEtcdPods ? members.map(plannedEtcdPod) : [],
    unknown: [],
    apiPort,
    ...(balancer && { balancer }),
    ...(endpointPort !== undefined && { endpointPort }),
    ...(endpoint?.name !== undefined && { endpointName: endpoint.name }),
    ...(!isHealthPublic && { health: 'authenticated' }),
    etcd: { servers: Object.fromEntries(servers), ...(hasEtcdPods && { tls: KUBEADM_ETCD_TLS }) },
    timers: { ...plannedClusterTimers(kubernetesVersion, topology.etcd), ...topology.timers },
    vip: plannedVip(topology),
    hasWorkload: hostsWithRole(topology, 'node').length > 0,
  };
  return { ...topology, hosts: withLoopbackAccess(topology, endpointPort ?? apiPort), cluster };
}

/** Lets the probes on workers measure the API through the balancer on their own loopback. */
function withLoopbackAccess({ vip, hosts }: Topology, port: number): Topology['hosts'] {
  if (!hasLoopbackEndpoint({ vip, hosts })) return hosts;
  const kubeletAccess = {
    kubeconfig: '/etc/kubernetes/kubelet.conf',
    server: `https://${vip.address}:${port}`,
  };
  return hosts.map((host) =>
    host.roles.includes('node') && !host.roles.includes('master') ? { ...host, kubeletAccess } : host,
  );
}

const KUBEADM_ETCD_TLS = {
  ca: '/etc/kubernetes/pki/etcd/ca.crt',
  cert: '/etc/kubernetes/pki/apiserver-etcd-client.crt',
  key: '/etc/kubernetes/pki/apiserver-etcd-client.key',
};

function plannedEtcdPod(host: string): ClusterComponent {
  return { host, program: 'etcd', supervisor: 'static-pod', pod: `etcd-${host}` };
}

function plannedVip({ vip, hosts, kubeVip }: Topology): ClusterDescription['vip'] {
  if (!hasMovingVip({ vip, hosts })) return { by: 'other' };
  return kubeVip ? { by: 'kube-vip', lease: plannedKubeVipLease(kubeVip) } : { by: 'keepalived' };
}

function plannedKubeVipLease({ durationS, renewDeadlineS, retryPeriodS }: KubeVipPlan): KubeVipLease {
  return { name: KUBE_VIP_LEASE_NAME, durationS, renewDeadlineS, retryPeriodS, from: 'topology' };
}

function plannedClusterTimers(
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

/**
 * Returns the description with its topology keys, which labs and surveyed clusters have. Throws if the cluster is known only through its
 * API.
 */
export function requireDescribedTopology(description: Description): DescribedTopology {
  if ('podNetwork' in description) return description as DescribedTopology;
  throw new HoldfastError(`${description.name}: only its API is known`);
}
