// A snapshot is what holdfast knows about a cluster at one moment, from files, from the API and from the hosts. It is plain JSON.
import type { BalancerFile } from './balancer.ts';
import type { BuildRemark } from './build-remarks.ts';
import type { Description, DistributionName } from './description.ts';
import type { Defect } from './finding.ts';
import type {
  ApiClientConfig,
  TestedApiserver,
  DisruptionBudget,
  DnsPod,
  EtcdStatus,
  HeldLease,
  InspectedHost,
  NetworkPath,
  NodeFacts,
  ProgramFacts,
  PullingStaticPod,
  SingleNodeWorkload,
  CertificateInUse,
  WebhookSummary,
} from './inspection.ts';
import type { InstallerFile } from './installer.ts';
import type { K0sConfig } from './k0s.ts';
import type { KubeVipManifest } from './kube-vip.ts';
import type { LostFlag } from './kubeadm-flags.ts';
import type { ClusterPods, ClusterRoutes } from './workloads/pods.ts';
import type { SnapshotSection, UnreadReason } from './section.ts';
import type { KeepalivedFile, VrrpInstance } from './vrrp.ts';

/** The part of a snapshot that a run records before each fault. */
export interface ClusterState {
  /** All members that etcd lists, whether or not the topology has their hosts. */
  readonly etcd: SnapshotSection<readonly EtcdMember[]>;
  /** The state of the apiserver on each control-plane node. */
  readonly apiservers: SnapshotSection<readonly ApiserverHealth[]>;
  /** The hosts between which the VIP moves. Empty if a load balancer or routers own the API's address. */
  readonly holders: SnapshotSection<readonly VipHostState[]>;
}

/** A snapshot of a running cluster contains no secrets. A snapshot of files contains VRRP passwords, and is therefore never stored. */
export interface SnapshotSections extends ClusterState {
  readonly design: Description;
  readonly vrrp: SnapshotSection<readonly VrrpInstance[]>;
  readonly keepalivedFiles: readonly KeepalivedFile[];
  readonly balancers: SnapshotSection<readonly BalancerFile[]>;
  readonly kubeVip: readonly KubeVipManifest[];
  readonly k0s: readonly K0sConfig[];
  readonly installers: readonly InstallerFile[];
  readonly nodes: SnapshotSection<readonly NodeFacts[]>;
  readonly answers: SnapshotSection<readonly TestedApiserver[]>;
  readonly programs: SnapshotSection<readonly ProgramFacts[]>;
  readonly lostFlags: SnapshotSection<readonly LostFlag[]>;
  readonly clients: SnapshotSection<{
    readonly users: readonly ApiClientConfig[];
    readonly tied: readonly SingleNodeWorkload[];
    readonly pulling?: readonly PullingStaticPod[];
  }>;
  /** The pods of the cluster DNS. Absent if the cluster has no DNS. */
  readonly dns: SnapshotSection<readonly DnsPod[]>;
  readonly webhooks: SnapshotSection<WebhookSummary>;
  readonly certificates: SnapshotSection<readonly CertificateInUse[]>;
  readonly etcdStatus: SnapshotSection<EtcdStatus>;
  readonly workloads: SnapshotSection<{
    readonly leases: readonly HeldLease[];
    readonly budgets: readonly DisruptionBudget[];
  }>;
  readonly pods: SnapshotSection<ClusterPods>;
  readonly hosts: SnapshotSection<readonly InspectedHost[]>;
  readonly paths: SnapshotSection<readonly NetworkPath[]>;
  /** Only a lab with the user's files has this section. */
  readonly buildRemarks: SnapshotSection<readonly BuildRemark[]>;
}

export type SectionName = keyof SnapshotSections;

/**
 * A section is absent if the source cannot provide it: for example, files have no nodes. The model then assumes that this part of the
 * cluster works as designed.
 */
export interface Snapshot extends Partial<SnapshotSections> {
  /** How a running cluster was read. Absent for files and designs. */
  readonly access?: 'kubeconfig' | 'hosts';
  /** When the snapshot was taken, in milliseconds since 1970. */
  readonly takenAtMs?: number;
  /** The URL that clients use for the API. */
  readonly endpoint?: string;
  /** Set if a cloud provider runs the control plane, on machines that are not nodes of the cluster. */
  readonly isManaged?: true;
  /** Hosts on which no command could be run. */
  readonly unreachable?: readonly string[];
  /** The nodes' heartbeats. Only `lint --without` waits for heartbeats and fills this section. */
  readonly heartbeats?: SnapshotSection<NodesByHeartbeat>;
  /** Only `lint --without` fills this section. */
  readonly routes?: SnapshotSection<ClusterRoutes>;
  /** Hosts that count as down, whatever the sections show. */
  readonly assumedDown?: readonly string[];
  /** The VIP holder, if `holders` does not show it. Default: the host that the design prefers. */
  readonly holder?: string | undefined;
  /** The host of etcd's leader. If it is absent, any member may be the leader. */
  readonly etcdLeader?: string | undefined;
  readonly placement?: ComponentPlacement | undefined;
  /** The facts about the cluster that the rules for files need. By default they are derived from `design`. */
  readonly known?: KnownClusterFacts;
  /** The defects that the lint rules have found in the other sections. */
  readonly defects?: readonly Defect[];
  /** Descriptions of what was read, for the output of lint. */
  readonly checked?: readonly string[];
  readonly gaps?: readonly SnapshotGap[];
}

/** The nodes, grouped by whether they have renewed their lease since holdfast first read it. */
export interface NodesByHeartbeat {
  readonly alive: readonly string[];
  /** The nodes whose lease renewal is overdue. */
  readonly silent: readonly string[];
  readonly awaited: readonly string[];
}

/** Where the movable parts of the cluster run. If a list is absent, that part may be on any host that the design allows. */
export interface ComponentPlacement {
  /** The hosts that have ready logapi pods. */
  readonly logapi?: readonly string[] | undefined;
  /** The hosts that have ready pods of the cluster DNS. */
  readonly dns?: readonly string[] | undefined;
  /** The hosts of the leading controller-manager and the leading scheduler. */
  readonly leaders?: readonly string[] | undefined;
}

export interface SnapshotWithDesign extends Snapshot {
  readonly design: Description;
}

/** What lint rules need to know about the cluster that a file belongs to. If a fact is unknown, a remedy that depends on it says so. */
export interface KnownClusterFacts {
  readonly distribution?: DistributionName | undefined;
  /** Whether apiservers answer /readyz without credentials. */
  readonly isHealthPublic?: boolean | undefined;
  /** etcd's election timeout. */
  readonly electionMs?: number | undefined;
  /** The port on which the apiservers listen. */
  readonly apiPort?: number | undefined;
  /** All ports of the load balancers that serve the API. Absent without a load balancer, or if a file does not show all of its ports. */
  readonly balancerPorts?: readonly number[] | undefined;
  /** The port at which a load balancer serves the API. */
  readonly balancerPort?: number | undefined;
  /** Whether every check of keepalived is known, and none looks at the apiserver on its own host. */
  readonly isApiserverUnchecked?: boolean | undefined;
  /** The addresses of single apiservers, as the load balancers list them. */
  readonly apiserverAddresses?: readonly string[];
  /** Whether the VIP moves between load balancers on hosts that run no apiserver. */
  readonly hasSeparateBalancers?: boolean | undefined;
  /** The virtual IP addresses that move between hosts, and then the names that are known to lead to them. */
  readonly vips?: readonly string[];
  /** The fixed addresses of the hosts between which the VIP moves. */
  readonly holderAddresses?: readonly string[];
}

/** A snapshot section, or a part of a section, that could not be read. */
export interface SnapshotGap {
  /** What could not be read and why, such as "the files of cp-c: needs root". */
  readonly text: string;
  /** True if holdfast lacked the access to read this part, and false if it tried to read the part and failed. */
  readonly needsAccess: boolean;
  readonly section?: SectionName;
  /** Set if the gap concerns only this host. */
  readonly host?: string;
}

export type { SnapshotSection, UnreadReason };

export type Health = 'healthy' | BrokenHealth | UnreadReason;

interface BrokenHealth {
  /** A clause without a subject, such as "does not answer". */
  readonly broken: string;
  /** Set for the failures that lint treats differently. Absent in older journals, which lint does not read. */
  readonly cause?: 'never-started' | 'reports-unhealthy' | 'timeout';
}

export interface EtcdMember {
  /** The member ID in decimal, as etcd's JSON gateway writes it. */
  readonly id: string;
  /** The member's name, or its peer URL if it has never started, because etcd has no name for it until then. */
  readonly name: string;
  /** Absent if the member runs on a host that is not in the topology. */
  readonly host?: string;
  /** False for a learner, which has no vote. */
  readonly isVoter: boolean;
  readonly health: Health;
  /**
   * The IDs of healthy members whose peer port this member cannot connect to. Absent if that was not tested, for example because the
   * member's host is not in the topology.
   */
  readonly unreached?: readonly string[];
  /** The address and port at which the other members reach this member. Absent in older journals, and without access to the hosts. */
  readonly peer?: string;
}

export interface ApiserverHealth {
  readonly host: string;
  readonly health: Health;
}

export interface VipHostState {
  readonly host: string;
  /** Whether the host has the VIP now. */
  readonly holds: boolean;
  /** Whether the host takes part in the election for the VIP. A broken candidate can win the election and then fail its clients. */
  readonly isCandidate: boolean;
  /** The host's keepalived priority, including the weights of its checks. If it is absent, any candidate can win. */
  readonly priority?: number;
  readonly health: Health;
}

export function isUnread(value: object | string): value is UnreadReason {
  return typeof value === 'object' && 'unread' in value;
}

export function isBroken(health: Health): health is BrokenHealth {
  return typeof health === 'object' && 'broken' in health;
}

export function hasNeverStarted(health: Health): boolean {
  return isBroken(health) && health.cause === 'never-started';
}

/** Returns the value of a section, or undefined if the section is absent or could not be read. */
export function valueIfRead<T extends object>(section: SnapshotSection<T> | undefined): T | undefined {
  return section === undefined || isUnread(section) ? undefined : section;
}

/** Returns the state of a cluster that does not respond at all, with the same reason in every section. */
export function unreadClusterState(unread: string): ClusterState {
  return { etcd: { unread }, apiservers: { unread }, holders: { unread } };
}

/** Returns a text such as "cp-c does not answer", or undefined if the part is healthy. */
export function describeHealthProblem(name: string, health: Health): string | undefined {
  if (health === 'healthy') return undefined;
  return isUnread(health) ? `${name} was not checked (${health.unread})` : `${name} ${health.broken}`;
}
