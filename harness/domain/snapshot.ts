// What is known about a cluster at one moment: from files, from its API and from its hosts. Plain JSON.
import type { BalancerFile } from './balancer.ts';
import type { Description, DistributionName } from './description.ts';
import type { Defect } from './finding.ts';
import type {
  ApiUser,
  AskedApiserver,
  DisruptionBudget,
  DnsPod,
  EtcdStatus,
  HeldLease,
  InspectedHost,
  NetworkPath,
  NodeFacts,
  ProgramFacts,
  TiedWorkload,
  UsedCertificate,
  Webhooks,
} from './inspection.ts';
import type { InstallerFile } from './installer.ts';
import type { K0sConfig } from './k0s.ts';
import type { KubeVipManifest } from './kube-vip.ts';
import type { LostFlag } from './kubeadm-flags.ts';
import type { ClusterPods } from './pods.ts';
import type { Section, Unread } from './section.ts';
import type { KeepalivedFile, VrrpInstance } from './vrrp.ts';

/** The part of a snapshot that a run records before each fault. */
export interface ClusterState {
  /** All members that etcd lists, whether or not the topology has their hosts. */
  readonly etcd: Section<readonly EtcdMember[]>;
  /** One for each control-plane node. */
  readonly apiservers: Section<readonly Apiserver[]>;
  /** The hosts between which the address of the API moves. Empty if a load balancer or routers have that address. */
  readonly holders: Section<readonly Holder[]>;
}

/** A snapshot of a running cluster contains no secrets. That of files has the passwords of VRRP, and is never stored. */
export interface Sections extends ClusterState {
  readonly design: Description;
  readonly vrrp: Section<readonly VrrpInstance[]>;
  readonly keepalivedFiles: readonly KeepalivedFile[];
  readonly balancers: Section<readonly BalancerFile[]>;
  readonly kubeVip: readonly KubeVipManifest[];
  readonly k0s: readonly K0sConfig[];
  readonly installers: readonly InstallerFile[];
  readonly nodes: Section<readonly NodeFacts[]>;
  readonly answers: Section<readonly AskedApiserver[]>;
  readonly programs: Section<readonly ProgramFacts[]>;
  readonly lostFlags: Section<readonly LostFlag[]>;
  readonly clients: Section<{ readonly users: readonly ApiUser[]; readonly tied: readonly TiedWorkload[] }>;
  /** Absent if the cluster has no DNS. */
  readonly dns: Section<readonly DnsPod[]>;
  readonly webhooks: Section<Webhooks>;
  readonly certificates: Section<readonly UsedCertificate[]>;
  readonly etcdStatus: Section<EtcdStatus>;
  readonly workloads: Section<{
    readonly leases: readonly HeldLease[];
    readonly budgets: readonly DisruptionBudget[];
  }>;
  readonly pods: Section<ClusterPods>;
  readonly hosts: Section<readonly InspectedHost[]>;
  readonly paths: Section<readonly NetworkPath[]>;
}

export type SectionName = keyof Sections;

/** A section is absent if the source cannot have it: files have no nodes. The model then assumes that this part is as designed. */
export interface Snapshot extends Partial<Sections> {
  /** How a running cluster was read. Absent for files and designs. */
  readonly access?: 'kubeconfig' | 'hosts';
  /** Milliseconds since 1970. */
  readonly takenAtMs?: number;
  /** The URL that clients use for the API. */
  readonly endpoint?: string;
  /** A provider runs the control plane, on machines that are no nodes. */
  readonly isManaged?: true;
  /** Hosts on which no command could be run. */
  readonly unreachable?: readonly string[];
  /** Only `lint --without` waits for them. */
  readonly heartbeats?: Section<Heartbeats>;
  /** Hosts that count as down, whatever the sections show. */
  readonly assumedDown?: readonly string[];
  /** The host with the VIP, if `holders` does not show it. Default: the one that the design prefers. */
  readonly holder?: string | undefined;
  /** Default: any member. */
  readonly etcdLeader?: string | undefined;
  readonly placement?: Placement | undefined;
  /** Default: what follows from `design`. */
  readonly known?: Known;
  /** What the rules have found in the other sections. */
  readonly defects?: readonly Defect[];
  /** What was read, in words. */
  readonly checked?: readonly string[];
  readonly gaps?: readonly Gap[];
}

/** Nodes, by whether they have renewed their lease since holdfast first read it. */
export interface Heartbeats {
  readonly alive: readonly string[];
  /** Their renewal is overdue. */
  readonly silent: readonly string[];
  readonly awaited: readonly string[];
}

/** The hosts on which things run that can move. What is absent may be on any host that the design allows. */
export interface Placement {
  /** With ready pods of logapi. */
  readonly logapi?: readonly string[] | undefined;
  /** With ready pods of the cluster's DNS. */
  readonly dns?: readonly string[] | undefined;
  /** With the leading controller-manager and the leading scheduler. */
  readonly leaders?: readonly string[] | undefined;
}

export interface DescribedSnapshot extends Snapshot {
  readonly design: Description;
}

/** What rules need to know about the cluster that a file belongs to. A remedy that depends on something unknown names its condition. */
export interface Known {
  readonly distribution?: DistributionName | undefined;
  /** Whether apiservers answer /readyz without credentials. */
  readonly isHealthPublic?: boolean | undefined;
  /** etcd's election timeout. */
  readonly electionMs?: number | undefined;
  /** The port on which the apiservers listen. */
  readonly apiPort?: number | undefined;
  /** Addresses that move between hosts. */
  readonly vips?: readonly string[];
  /** Own addresses of the hosts between which the VIP moves. */
  readonly holderAddresses?: readonly string[];
}

/** A section, or a part of one, that could not be read. */
export interface Gap {
  /** "the files of cp-c: needs root" */
  readonly text: string;
  /** More access would close it; otherwise the reading has failed. */
  readonly needsAccess: boolean;
  readonly section?: SectionName;
  /** Set if it concerns one host. */
  readonly host?: string;
}

export type { Section, Unread };

/** The texts are clauses without a subject, such as "does not answer". */
export type Health = 'healthy' | { readonly broken: string } | Unread;

export interface EtcdMember {
  /** Decimal, as etcd's JSON gateway writes it. */
  readonly id: string;
  /** Its peer URL if it has never started, because etcd has no name for it until then. */
  readonly name: string;
  /** Absent if it runs on a host that is not in the topology. */
  readonly host?: string;
  /** A learner has no vote. */
  readonly isVoter: boolean;
  readonly health: Health;
  /** IDs of healthy members whose peer port it cannot connect to. Absent: not tried, as from a host that is not in the topology. */
  readonly unreached?: readonly string[];
  /** Address and port at which the other members reach it. Absent in older journals, and without access to hosts. */
  readonly peer?: string;
}

export interface Apiserver {
  readonly host: string;
  readonly health: Health;
}

export interface Holder {
  readonly host: string;
  /** It has the address now. */
  readonly holds: boolean;
  /** It takes part in the election. A broken candidate can win it, and then fail its clients. */
  readonly isCandidate: boolean;
  /** keepalived's, with the weights of its checks. Absent: any candidate can win. */
  readonly priority?: number;
  readonly health: Health;
}

export function isUnread(value: object | string): value is Unread {
  return typeof value === 'object' && 'unread' in value;
}

export function isBroken(health: Health): health is { readonly broken: string } {
  return typeof health === 'object' && 'broken' in health;
}

/** The value of a section; undefined if it is absent or unread. */
export function ifRead<T extends object>(section: Section<T> | undefined): T | undefined {
  return section === undefined || isUnread(section) ? undefined : section;
}

/** For a cluster that does not answer at all. */
export function unreadState(unread: string): ClusterState {
  return { etcd: { unread }, apiservers: { unread }, holders: { unread } };
}

/** "cp-c does not answer"; undefined if it is healthy. */
export function problemOf(name: string, health: Health): string | undefined {
  if (health === 'healthy') return undefined;
  return isUnread(health) ? `${name} was not checked (${health.unread})` : `${name} ${health.broken}`;
}
