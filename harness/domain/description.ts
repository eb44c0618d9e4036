// The types that describe a cluster, whether it is a lab, an attached cluster or only planned.
import type { z } from 'zod';
import type { Defect } from './finding.ts';
import type { ProvisionPlan, Supply } from './topology/provision.ts';
import type { UserFiles } from './topology/user-files.ts';
import type { powerCommandsSchema, sshSchema, upgradeSchema } from './topology/schema.ts';

/**
 * Everything that holdfast knows about how a cluster is built. A description comes from a topology (`describePlan`), from a survey of the
 * hosts, or from the API alone (`describeThroughApi`). Stored records keep it under the key `topology`.
 */
export interface Description {
  readonly name: string;
  /** The address that clients use for the API. */
  readonly vip: { readonly address: string; readonly prefixLength: number };
  readonly hosts: readonly HostPlan[];
  /** The hosts that a commit adds to the lab of its base. They run, but belong to the cluster only once the commit has been applied. */
  readonly newHosts?: readonly HostPlan[];
  readonly observer: ObserverPlan;
  readonly cluster: ClusterDescription;
  /** The network of all hosts, in CIDR notation. Absent if it is unknown. */
  readonly network?: string;
  /** keepalived's VRRP settings. Absent if they are unknown. */
  readonly keepalived?: { readonly virtualRouterId: number; readonly advertIntervalS: number };
  /** Whether an unhealthy or isolated control-plane node stops its own keepalived (fixtures/guard). Default: off. */
  readonly guard?: 'on' | 'off';
  /** How the control-plane nodes run the cluster DNS. Default: none. */
  readonly dns?: DnsVariant;
  /** The domain of the cluster's DNS. Default: cluster.local. */
  readonly dnsDomain?: string;
  /** The name server that kubelet gives to pods. Set only for a cluster that the user's commands have built. */
  readonly dnsAddress?: string;
  /** The user's own application in a lab. */
  readonly application?: ApplicationPlan;
  /** The user's files from which a lab was built. Absent if the lab has holdfast's own design. */
  readonly userFiles?: UserFiles;
  /** The user's commands that build a lab. `userFiles` then lists what they left on the hosts. */
  readonly provision?: ProvisionPlan;
  /** The image of which the hosts are blank machines. Without it, they have Kubernetes. */
  readonly os?: string;
  /** The sites from which a lab may download, beyond the usual ones. */
  readonly downloads?: readonly string[];
  /** What holdfast may add to the user's design. Default: everything with `files`, nothing with `os`, and otherwise only the cluster. */
  readonly supply?: readonly Supply[];
  /** The user's Dockerfile that extends the image of the hosts, with a digest of its text. */
  readonly image?: { readonly path: string; readonly digest: string };
  /** The factor by which the cluster's timers are lengthened. Set only for emulated machines, which are slow. */
  readonly slowness?: number;
  /** Hosts that faults must not affect. */
  readonly protect?: readonly string[];
  /**
   * The release to upgrade to, and how to install it. A lab needs no commands, and defaults to the newest release of the next minor
   * version.
   */
  readonly upgrade?: UpgradePlan | Pick<UpgradePlan, 'to'>;
}

export interface ApplicationPlan {
  /** The absolute paths of the manifest files and folders. */
  readonly manifests?: readonly string[];
  /** Image names in the local Docker Engine, and absolute paths of image archives. Images that the manifests use need not be listed. */
  readonly images?: readonly string[];
  /** Shell commands that install more of the application, such as helm install. They run on this machine. */
  readonly commands?: readonly string[];
  /** The working directory of the commands, which is the folder of the topology. */
  readonly folder?: string;
}

/** A host with the role "balancer" runs HAProxy or nginx, and can hold the VIP. */
export type HostRole = 'master' | 'node' | 'etcd' | 'balancer';

/** The SSH settings of an existing host. Missing settings come from the ssh_config(5) or from OpenSSH's defaults. */
export type SshSettings = Readonly<z.infer<typeof sshSchema>> & {
  /** The host's name in the ssh_config, if it differs from its node name. */
  readonly alias?: string;
  /** Set if `holdfast attach --context` started this SSH server through a pod. `holdfast down` then removes the server. */
  readonly fromPod?: true;
};

/** Shell commands that switch an existing host off and on; they run on the machine where holdfast runs. */
export type PowerCommands = Readonly<z.infer<typeof powerCommandsSchema>>;

/** The target release of an upgrade, the shell commands that install its kubeadm and kubelet, and extra flags for `kubeadm upgrade`. */
export type UpgradePlan = Readonly<z.infer<typeof upgradeSchema>>;

export interface HostPlan {
  readonly name: string;
  readonly address: string;
  readonly roles: readonly HostRole[];
  /** The host's failure zone. Hosts in the same zone may fail together. */
  readonly zone?: string;
  /** The name of the interface in a lab, if the user's files name one. Default: the provider's. */
  readonly interface?: string;
  /** Further names that resolve on this host of a lab, with their addresses. */
  readonly names?: Readonly<Record<string, string>>;
  /** etcd's data directory. Set only on etcd hosts. */
  readonly etcdDataDir?: string;
  /** The name of the host's etcd member, such as "etcd01". */
  readonly etcdName?: string;
  /** The path of the apiserver's certificate on an attached cluster. Older records lack it, and kubeadm's path applies. */
  readonly apiserverCertificate?: string;
  /** The VRRP priority. Set only on hosts that can hold the VIP. */
  readonly priority?: number;
  /** Set to false for control-plane hosts that run no kubelet and so are not Kubernetes nodes, such as k0s controllers. */
  readonly isNode?: false;
  /** Set for workers whose kubelet uses its own route to the API, for example a load balancer on the same host. */
  readonly kubeletAccess?: KubeletAccess;
  /** The SSH settings. They are set only for existing hosts, which come from an inventory. */
  readonly ssh?: SshSettings;
  readonly power?: PowerCommands;
}

export interface KubeletAccess {
  /** The path of the kubelet's kubeconfig on the host. */
  readonly kubeconfig: string;
  /** The API URL in the kubelet's kubeconfig. */
  readonly server: string;
}

/** What restarts a cluster component when it exits. "parent" means the program that started the component. */
export type Supervisor = 'systemd' | 'static-pod' | 'parent';

/** A duration in milliseconds, together with the place where holdfast found it. */
export interface DurationWithSource {
  readonly value: number;
  /** The source of the value, such as "kube-scheduler on cp-1 (--leader-elect-retry-period)". */
  readonly from: string;
}

/** The cluster's timers, in milliseconds. A missing timer is unknown, and no verdict is based on it. */
export interface ClusterTimers {
  /** etcd's --election-timeout. */
  readonly etcdElection?: DurationWithSource;
  /** etcd's --heartbeat-interval. A survey does not read this timer. */
  readonly etcdHeartbeat?: DurationWithSource;
  /** The leader election lease of controller-manager and scheduler. If their settings differ, the slower setting counts. */
  readonly leaseDuration?: DurationWithSource;
  readonly leaseRenewDeadline?: DurationWithSource;
  readonly leaseRetryPeriod?: DurationWithSource;
  /** kube-controller-manager's --node-monitor-grace-period, after which a node without heartbeats becomes NotReady. */
  readonly nodeGrace?: DurationWithSource;
}

/** A program of the cluster on one host. */
export interface ClusterComponent {
  readonly host: string;
  readonly program: ProcessName;
  readonly supervisor: Supervisor;
  /** The systemd unit of the program or of its parent, without ".service". Programs that systemd runs in one unit exit together. */
  readonly unit?: string;
  /** Set if keepalived's unit depends on this unit, so that systemd stops keepalived together with it. */
  readonly stopsKeepalived?: true;
  /** The name of the program's static pod in the API. */
  readonly pod?: string;
  /** The namespace of the static pod. Default: kube-system. */
  readonly namespace?: string;
}

/** The distribution or installer that set up a cluster. distributions.ts has the details of each. */
export type DistributionName =
  'k0s' | 'RKE2' | 'k3s' | 'MicroK8s' | 'Talos' | 'OpenShift' | 'kOps' | 'kubespray' | 'kubeadm';

/** How a cluster is built. This is plain JSON and contains no secrets. */
export interface ClusterDescription {
  /** Whether holdfast built the cluster, and may therefore rebuild it. */
  readonly isLab: boolean;
  /** Set if this describes what holdfast would build, and no survey of real hosts has confirmed it. */
  readonly isPlanned?: true;
  /** Older records lack the distribution, and kubeadm is assumed. */
  readonly distribution?: DistributionName;
  /** The version that the apiserver reports, such as "v1.20.2". */
  readonly kubernetesVersion: string;
  /** The container runtimes and versions of etcd that run, such as "etcd 3.5.16". Absent in plans and in older records. */
  readonly versions?: readonly string[];
  readonly components: readonly ClusterComponent[];
  readonly apiPort: number;
  /** The port at which clients reach the API. Default: the apiservers' port. */
  readonly endpointPort?: number;
  /** The URL that clients use for the API, if holdfast knows it only from a kubeconfig. Default: the URL of the VIP. */
  readonly endpointUrl?: string;
  /** The name to verify in the certificate behind the VIP, if the certificate does not contain the VIP itself. */
  readonly endpointName?: string;
  /** The name to verify in each apiserver's certificate, if the certificate does not contain the host's address. */
  readonly serverName?: string;
  /** Set when /readyz requires a client certificate (--anonymous-auth=false). */
  readonly health?: 'authenticated';
  readonly etcd: {
    /** Maps each apiserver's host to the hosts of the etcd members that it uses (--etcd-servers). A missing entry means unknown. */
    readonly servers: Readonly<Record<string, readonly string[]>>;
    /** The paths of the client's TLS files on every etcd host. Absent if clients use plain HTTP. */
    readonly tls?: { readonly ca: string; readonly cert: string; readonly key: string };
    /** The client port of the etcd members. Default: 2379. */
    readonly port?: number;
    /** The URL at which an apiserver reaches the etcd member on its own host. The member may accept only such local connections. */
    readonly localUrl?: string;
    /** The URL at which a member listens for HTTP (--listen-client-http-urls). Set only if the client port serves nothing but gRPC. */
    readonly httpUrl?: string;
    /** The plain HTTP URL of a member's metrics on its own host (--listen-metrics-urls). Absent in older records. */
    readonly metricsUrl?: string;
  };
  readonly timers: ClusterTimers;
  /** Sentences that say what holdfast could not find out about the cluster, why, and where it looked. */
  readonly unknown: readonly string[];
  /** The hidden defects found at the start of a run, except those of severity "note". Absent if the run did not look for defects. */
  readonly defects?: readonly Defect[];
  /** The hosts that could not be inspected at the start of the run, so it is unknown whether they survive a reboot. */
  readonly uncheckedHosts?: readonly string[];
  /**
   * What manages the VIP. "Talos" is the built-in VIP of Talos. "other" means that no host takes the address over: it belongs to a load
   * balancer whose failover time holdfast cannot calculate, or to a lab without a VIP (endpoint.ts).
   */
  readonly vip: {
    readonly by: 'keepalived' | 'kube-vip' | 'Talos' | 'other';
    /**
     * Set if kube-vip announces the VIP to routers over BGP: from every control-plane node ("all"), or only from its lease holder
     * ("leader"). The routers then choose the node for each connection.
     */
    readonly bgp?: 'all' | 'leader';
    /** kube-vip's lease. Set only if kube-vip runs in ARP mode. */
    readonly lease?: KubeVipLease;
    /** The path of keepalived.conf on the hosts. */
    readonly conf?: string;
  };
  /** Set if clients of the VIP are spread over the healthy apiservers, either by a proxy on every host that can hold it or by BGP routers. */
  readonly balancer?: BalancerTimes & {
    /** The port on which the proxy listens, if the VIP's port is redirected to it. */
    readonly port?: number;
    /** The control-plane nodes to which the proxy sends clients. Default: all. */
    readonly servers?: readonly string[];
    /** The address of each server, by its "backend/server" in haproxy.cfg. Only a survey sets this. */
    readonly addresses?: Readonly<Record<string, string>>;
  };
  readonly runtime: 'containerd' | 'docker' | 'cri-o';
  /** Whether the test workload logapi is deployed. Workload scenarios and workload probes need it. */
  readonly hasWorkload: boolean;
}

/** How long a proxy keeps sending new clients to an apiserver that has failed. */
export interface BalancerTimes {
  /** The program of the proxy. `balancerProgramOf` has the default. */
  readonly program?: BalancerProgram;
  /** Where these times come from. Default: haproxy.cfg. */
  readonly from?: string;
  /** The time until the proxy drops an apiserver whose host does not respond. "never" means that the proxy has no health checks. */
  readonly noticeMs: number | 'never';
  /**
   * The time until the proxy drops an apiserver that accepts connections but serves no requests. "never" means that the health checks only
   * open a connection. Default: noticeMs.
   */
  readonly hungMs?: number | 'never';
  /** Set if the proxy leaves open connections to an apiserver that it has dropped. */
  readonly keepsSessions?: true;
}

/** The Lease in kube-system by which kube-vip elects the VIP holder. */
export interface KubeVipLease {
  readonly name: string;
  readonly durationS: number;
  readonly retryPeriodS: number;
  /** Older records do not have the renew deadline. */
  readonly renewDeadlineS?: number;
  /** Where the lease times were read from, such as "topology". Older records lack this field. */
  readonly from?: string;
  /**
   * Set if at least one of the times is unknown. The times are then kube-vip's longest defaults: scenarios wait that long, but no verdict
   * is based on them.
   */
  readonly isGuess?: true;
  /**
   * Set if kube-vip renews the lease through the Service "kubernetes", which leads to any apiserver, instead of through the local
   * apiserver.
   */
  readonly isThroughService?: true;
}

/**
 * How the cluster DNS runs: as a Deployment with three replicas, or as a DaemonSet on the control-plane nodes. The design document
 * describes both (chapter 3.3.7).
 */
export type DnsVariant = 'none' | 'deployment' | 'daemonset';

export interface ObserverPlan {
  readonly name: string;
  readonly address: string;
  /** Further names that resolve on the observer of a lab, with their addresses. */
  readonly names?: Readonly<Record<string, string>>;
  /** The observer's SSH settings. Set only if the observer is an existing host. */
  readonly ssh?: SshSettings;
  /** Set if the observer is the machine on which holdfast runs. */
  readonly local?: true;
}

export function hostsWithRole(topology: Pick<Description, 'hosts'>, role: HostRole): readonly HostPlan[] {
  return topology.hosts.filter((host) => host.roles.includes(role));
}

/** Returns the hosts that can hold the VIP: the balancer hosts if there are any, and otherwise the control-plane nodes. */
export function vipCandidateHosts<Host extends Pick<HostPlan, 'roles'>>(topology: {
  readonly hosts: readonly Host[];
}): readonly Host[] {
  const balancers = topology.hosts.filter(({ roles }) => roles.includes('balancer'));
  return balancers.length > 0 ? balancers : topology.hosts.filter(({ roles }) => roles.includes('master'));
}

export function kubernetesNodeHosts(topology: Pick<Description, 'hosts'>): readonly HostPlan[] {
  return topology.hosts.filter(
    ({ roles, isNode = true }) => isNode && (roles.includes('master') || roles.includes('node')),
  );
}

export const BALANCER_PROGRAMS = ['haproxy', 'nginx'] as const;

export type BalancerProgram = (typeof BALANCER_PROGRAMS)[number];

export function isBalancerProgram(name: string): name is BalancerProgram {
  return BALANCER_PROGRAMS.some((program) => program === name);
}

/** The programs that make up a cluster. "containerd" stands for any container runtime. */
export const CLUSTER_PROCESS_NAMES = [
  'kubelet',
  'keepalived',
  'kube-vip',
  'etcd',
  'containerd',
  'kube-apiserver',
  'kube-controller-manager',
  'kube-scheduler',
  ...BALANCER_PROGRAMS,
] as const;

export type ProcessName = (typeof CLUSTER_PROCESS_NAMES)[number];

/**
 * Everything that another process needs to use a testbed, as plain JSON.
 * @internal
 */
export interface TestbedDescriptor {
  readonly provider: string;
  readonly runId: string;
  /** Instance 0 uses the topology's own addresses. Higher instances shift the addresses, so that labs do not collide. */
  readonly instance: number;
  readonly createdAt: string;
  /** The description of the cluster, with the addresses shifted for this instance. */
  readonly topology: Description;
}

/** Returns the hosts of the cluster, and then those that a commit is about to add. */
export function hostsOfLab({
  hosts,
  newHosts = [],
}: Pick<Description, 'hosts' | 'newHosts'>): readonly HostPlan[] {
  return [...hosts, ...newHosts];
}
