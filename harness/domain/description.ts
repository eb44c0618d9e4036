// The description of a cluster: the same for a lab, an attached cluster, and one that is only planned.
import type { z } from 'zod';
import type { Defect } from './finding.ts';
import type { power, ssh, upgrade } from './topology/schema.ts';

/**
 * All that is known of a cluster. `describePlan` makes one of a topology, a survey of the hosts, and `describeThroughApi` of what the API
 * alone tells. Stored records have it under the key `topology`.
 */
export interface Description {
  readonly name: string;
  /** The address that clients use for the API. */
  readonly vip: { readonly address: string; readonly prefixLength: number };
  readonly hosts: readonly HostPlan[];
  readonly observer: ObserverPlan;
  readonly cluster: ClusterDescription;
  /** The network of all hosts, in CIDR notation. Absent: unknown. */
  readonly network?: string;
  /** Absent: unknown. */
  readonly keepalived?: { readonly virtualRouterId: number; readonly advertIntervalS: number };
  /** Whether an unhealthy or isolated master stops its own keepalived (fixtures/guard). Default: off. */
  readonly guard?: 'on' | 'off';
  /** How the masters run the cluster DNS. Default: none. */
  readonly dns?: DnsVariant;
  /** The user's own application in a lab. */
  readonly application?: ApplicationPlan;
  /** Of emulated machines: the factor by which the timers of the cluster are stretched. */
  readonly slowness?: number;
  /** Hosts that faults must not affect. */
  readonly protect?: readonly string[];
  /** Labs need no commands, and by default get the newest release of the next minor version. */
  readonly upgrade?: UpgradePlan | Pick<UpgradePlan, 'to'>;
}

export interface ApplicationPlan {
  /** Absolute paths of files and folders. */
  readonly manifests?: readonly string[];
  /** Names in the local Docker Engine, and absolute paths of archives. Those that the manifests use need not be listed. */
  readonly images?: readonly string[];
}

/** balancer: runs HAProxy, and holds the VIP. */
export type HostRole = 'master' | 'node' | 'etcd' | 'balancer';

/** SSH settings of an existing host. Missing ones come from the ssh_config(5), or are OpenSSH's defaults. */
export type SshSettings = Readonly<z.infer<typeof ssh>> & {
  /** The host's name in the ssh_config, if it differs from its node name. */
  readonly alias?: string;
  /** `holdfast attach --context` started this SSH server through a pod, and `holdfast down` removes it. */
  readonly fromPod?: true;
};

/** Shell commands that switch an existing host off and on; they run on the machine where holdfast runs. */
export type PowerCommands = Readonly<z.infer<typeof power>>;

/** A release, the shell commands that install its kubeadm and its kubelet on a host, and further flags of `kubeadm upgrade`. */
export type UpgradePlan = Readonly<z.infer<typeof upgrade>>;

export interface HostPlan {
  readonly name: string;
  readonly address: string;
  readonly roles: readonly HostRole[];
  /** Hosts of one zone may fail together. */
  readonly zone?: string;
  /** etcd's data directory; set on etcd hosts. */
  readonly etcdDataDir?: string;
  /** Name of the etcd member: etcd01, etcd02 … */
  readonly etcdName?: string;
  /** Path of its apiserver's certificate, on attached clusters. Absent in older records: kubeadm's. */
  readonly apiserverCertificate?: string;
  /** VRRP priority; set on hosts that can hold the VIP. */
  readonly priority?: number;
  /** Set for control-plane hosts that are no nodes of the cluster, such as controllers of k0s. They run no kubelet. */
  readonly isNode?: false;
  /** Set for workers whose kubelet does not reach the API as other clients do, but through a load balancer on its host, for example. */
  readonly kubeletAccess?: KubeletAccess;
  /** Set only for existing hosts (provider inventory). */
  readonly ssh?: SshSettings;
  readonly power?: PowerCommands;
}

export interface KubeletAccess {
  /** Path on the host. */
  readonly kubeconfig: string;
  /** Its URL of the API. */
  readonly server: string;
}

/** What starts a component of the cluster again when it ends. parent: the program that started it. */
export type Supervisor = 'systemd' | 'static-pod' | 'parent';

/** A time that was read from a running cluster. */
export interface SourcedMs {
  readonly value: number;
  /** "kube-scheduler on cp-1 (--leader-elect-retry-period)" */
  readonly from: string;
}

/** In milliseconds. One that is missing is unknown, and nothing is judged by it. */
export interface ClusterTimers {
  /** etcd's --election-timeout. */
  readonly etcdElection?: SourcedMs;
  /** Its --heartbeat-interval. A survey does not read it. */
  readonly etcdHeartbeat?: SourcedMs;
  /** The leases of controller-manager and scheduler; the slower one counts. */
  readonly leaseDuration?: SourcedMs;
  readonly leaseRenewDeadline?: SourcedMs;
  readonly leaseRetryPeriod?: SourcedMs;
  /** After which a silent node is NotReady: kube-controller-manager's --node-monitor-grace-period. */
  readonly nodeGrace?: SourcedMs;
}

/** A program of the cluster on one host. */
export interface Component {
  readonly host: string;
  readonly program: ProcessName;
  readonly supervisor: Supervisor;
  /** Its systemd unit, or that of its parent, without ".service". Programs with the same unit of their own end together. */
  readonly unit?: string;
  /** Its static pod, as the API names it. */
  readonly pod?: string;
  /** Of the static pod; default: kube-system. */
  readonly namespace?: string;
}

/** How a cluster was installed (distributions.ts). */
export type DistributionName =
  'k0s' | 'RKE2' | 'k3s' | 'MicroK8s' | 'Talos' | 'OpenShift' | 'kOps' | 'kubespray' | 'kubeadm';

/** How a cluster is built. Plain JSON, without secrets. */
export interface ClusterDescription {
  /** holdfast made the cluster, and may rebuild it. */
  readonly isLab: boolean;
  /** No survey has confirmed it: this is what holdfast would build. */
  readonly isPlanned?: true;
  /** Absent in older records. */
  readonly distribution?: DistributionName;
  /** As reported by the apiserver: "v1.20.2". */
  readonly kubernetesVersion: string;
  readonly components: readonly Component[];
  readonly apiPort: number;
  /** Port of the address that clients use for the API; default: the apiservers' port. */
  readonly endpointPort?: number;
  /** URL that clients use for the API, if holdfast knows it from a kubeconfig only. Default: the VIP. */
  readonly endpointUrl?: string;
  /** Checked in the certificate behind the VIP, if that does not contain the address. */
  readonly endpointName?: string;
  /** The same for each apiserver. */
  readonly serverName?: string;
  /** Set when /readyz requires a client certificate (--anonymous-auth=false). */
  readonly health?: 'authenticated';
  readonly etcd: {
    /** Apiserver's host → hosts of the members that it uses (--etcd-servers). One that is missing is unknown. */
    readonly servers: Readonly<Record<string, readonly string[]>>;
    /** Paths on every etcd host; not set when clients use plain HTTP. */
    readonly tls?: { readonly ca: string; readonly cert: string; readonly key: string };
    /** On which members serve clients, unless it is 2379. */
    readonly port?: number;
    /** How each apiserver reaches the member on its own host, which may accept connections only from there. */
    readonly localUrl?: string;
    /** Set if that port speaks only gRPC: where members listen for HTTP, as in --listen-client-http-urls of one of them. */
    readonly httpUrl?: string;
    /** On the members' own hosts, without TLS (--listen-metrics-urls). Absent in older records. */
    readonly metricsUrl?: string;
  };
  readonly timers: ClusterTimers;
  /** What is unknown, why, and where holdfast looked. */
  readonly unknown: readonly string[];
  /** As they were found at the start of a run, without notes. Absent: not looked for. */
  readonly defects?: readonly Defect[];
  /** Hosts that could not be read then, so that it is unknown whether they come back from a reboot. */
  readonly uncheckedHosts?: readonly string[];
  /** What manages the VIP. "Talos": its built-in one. "other": a load balancer, whose failover holdfast cannot calculate. */
  readonly vip: {
    readonly by: 'keepalived' | 'kube-vip' | 'Talos' | 'other';
    /**
     * Set if kube-vip announces the VIP to routers, which choose the node of each connection: from every control-plane node, or only from
     * the holder of its lease.
     */
    readonly bgp?: 'all' | 'leader';
    /** Set for kube-vip in ARP mode. */
    readonly lease?: KubeVipLease;
    /** Path of keepalived.conf. */
    readonly conf?: string;
  };
  /**
   * Set if every control-plane node has a proxy behind the VIP, which sends clients to any apiserver that it considers healthy, or if routers
   * do that (bgp).
   */
  readonly balancer?: BalancerTimes & {
    /** On which it listens, if the port of the VIP is redirected to it. */
    readonly port?: number;
    /** The control-plane nodes to which it sends clients. Default: all. */
    readonly servers?: readonly string[];
  };
  readonly runtime: 'containerd' | 'docker' | 'cri-o';
  /** Whether logapi is deployed; workload scenarios and series need it. */
  readonly hasWorkload: boolean;
}

/** How long a proxy sends new clients to an apiserver that fails. */
export interface BalancerTimes {
  /** Where these times come from; default: haproxy.cfg. */
  readonly from?: string;
  /** One whose host is silent; never: there are no health checks. */
  readonly noticeMs: number | 'never';
  /**
   * One that accepts connections but does not serve requests; never: the checks only open a connection. Default: noticeMs.
   */
  readonly hungMs?: number | 'never';
}

/** The holder of this lease in kube-system has the VIP. */
export interface KubeVipLease {
  readonly name: string;
  readonly durationS: number;
  readonly retryPeriodS: number;
  /** Absent in older records. */
  readonly renewDeadlineS?: number;
  /** Where the times come from. Absent in older records. */
  readonly from?: string;
  /** At least one of them is unknown. They are then kube-vip's longest defaults: scenarios wait as long, but nothing is judged by them. */
  readonly isGuess?: true;
  /** kube-vip renews it through the Service "kubernetes", which leads to any apiserver, instead of the one on its own host. */
  readonly isThroughService?: true;
}

/** deployment: three replicas; daemonset: one on each master. The design document has both (chapter 3.3.7). */
export type DnsVariant = 'none' | 'deployment' | 'daemonset';

export interface ObserverPlan {
  readonly name: string;
  readonly address: string;
  /** Set only for existing hosts. */
  readonly ssh?: SshSettings;
  /** The machine where holdfast runs is the observer. */
  readonly local?: true;
}

export function hostsWithRole(topology: Pick<Description, 'hosts'>, role: HostRole): readonly HostPlan[] {
  return topology.hosts.filter((host) => host.roles.includes(role));
}

/** Hosts that run keepalived: the balancers, or without them the masters. */
export function vipHosts<Host extends Pick<HostPlan, 'roles'>>(topology: {
  readonly hosts: readonly Host[];
}): readonly Host[] {
  const balancers = topology.hosts.filter(({ roles }) => roles.includes('balancer'));
  return balancers.length > 0 ? balancers : topology.hosts.filter(({ roles }) => roles.includes('master'));
}

/** Hosts that are Kubernetes nodes. */
export function clusterMembers(topology: Pick<Description, 'hosts'>): readonly HostPlan[] {
  return topology.hosts.filter(
    ({ roles, isNode = true }) => isNode && (roles.includes('master') || roles.includes('node')),
  );
}

/** Programs of a cluster. "containerd" stands for any container runtime. */
export const PROCESSES = [
  'kubelet',
  'keepalived',
  'kube-vip',
  'etcd',
  'containerd',
  'kube-apiserver',
  'kube-controller-manager',
  'kube-scheduler',
] as const;

export type ProcessName = (typeof PROCESSES)[number];

/** Everything another process needs to use a testbed; plain JSON. */
export interface TestbedDescriptor {
  readonly provider: string;
  readonly runId: string;
  /** 0: the topology's own addresses. Higher numbers shift them, so that labs do not collide. */
  readonly instance: number;
  readonly createdAt: string;
  /** With the addresses of this instance. */
  readonly topology: Description;
}
