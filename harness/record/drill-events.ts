// The journal events of a drill: a scenario that is judged by its recovery, and not by what the design promises.

export type DrillEvent =
  DrillPlanned | DrillCommandStarted | TaskStarted | DrillCommandEnded | HostsChanged | ClusterExamined;

export const DRILL_STAGES = ['before', 'repair', 'apply', 'after'] as const;
export type DrillStage = (typeof DRILL_STAGES)[number];

/** Follows the start of a scenario that is a drill. */
export interface DrillPlanned {
  readonly type: 'drill.planned';
  readonly atMs: number;
  /** The hosts that the cluster may lack afterwards. */
  readonly without: readonly string[];
  /** Set if the user's commands do the repair. The lab is then not restored, and not used again. */
  readonly hasRunbook: boolean;
}

export interface DrillCommandStarted {
  readonly type: 'drill.command';
  readonly atMs: number;
  readonly stage: DrillStage;
  /** Such as "repair[0] (ansible-playbook)". */
  readonly name: string;
  /** Absent for the control machine. */
  readonly host?: string | undefined;
}

/** A task or a handler of Ansible, in the command that was started last. With `serial`, it starts once for each batch of hosts. */
export interface TaskStarted {
  readonly type: 'drill.task';
  readonly atMs: number;
  readonly name: string;
}

/** What has happened on the hosts since the commands of `apply` began. Of several changes to one file or program, it has the last. */
export interface HostsChanged {
  readonly type: 'drill.changed';
  readonly atMs: number;
  /** A folder is listed if it has gained or lost a file. */
  readonly files: readonly HostChange[];
  readonly restarts: readonly HostChange[];
  /** The hosts that have booted. Absent in the journals of 2.0. */
  readonly boots?: readonly HostChange[];
  /** The hosts that were not asked, or did not answer. */
  readonly unread: readonly string[];
}

export interface HostChange {
  readonly host: string;
  /** The path of a file, or the name of a program. */
  readonly name: string;
  readonly atMs: number;
}

/** Ends the command that was started last. */
export interface DrillCommandEnded {
  readonly type: 'drill.command.ended';
  readonly atMs: number;
  readonly end: 'succeeded' | 'failed' | 'timed out' | 'host lost';
  readonly exitCode?: number | undefined;
  /** The last lines, or those about the failure. Secrets are masked. */
  readonly output: readonly string[];
}

/** What one host's etcd member answers. A member without a quorum has only `unknown`. */
export interface EtcdMemberView {
  readonly host: string;
  readonly unknown?: string | undefined;
  readonly clusterId?: string | undefined;
  /** The members that it lists. `host` is the peer address if no host of the topology has that address. */
  readonly peers?: readonly { readonly id: string; readonly host: string; readonly isVoter: boolean }[];
  /** Its revision at two reads. Every member was read once before any was read again. */
  readonly revisions?: readonly [number, number];
  /** A digest of the namespace kube-system, which identifies the cluster that the data came from. */
  readonly origin?: string | undefined;
  /** How the drill's Secret is stored. */
  readonly secret?: 'plain' | 'encrypted' | 'absent' | undefined;
}

/** The state of the cluster before a drill, and when it was whole again or the wait ended. An absent field was not checked. */
export interface ClusterExamined {
  readonly type: 'drill.examined';
  readonly atMs: number;
  readonly when: 'before' | 'after';
  readonly etcd: readonly EtcdMemberView[];
  /** How each apiserver answered a request for the drill's Secret. */
  readonly secret?: readonly SecretAnswer[] | undefined;
  /** What a client sees that has watched since before the fault. */
  readonly watch?: WatchView | undefined;
  /** The nodes on which a new DaemonSet has no running pod. */
  readonly nodesWithoutPod?: readonly string[] | undefined;
  /** The nodes that take no new pods. */
  readonly cordoned?: readonly string[] | undefined;
  /** The number of ready pods of each Deployment and StatefulSet. */
  readonly workloads?: Readonly<Record<string, number>> | undefined;
  /** The conditions of the steady state that do not hold. */
  readonly unmet?: readonly string[] | undefined;
  /** The defects that rules find in the running cluster. */
  readonly defects?: readonly { readonly id: string; readonly what: string }[] | undefined;
}

export interface SecretAnswer {
  readonly host: string;
  /** Absent if the apiserver did not answer. */
  readonly status?: number | undefined;
  /** Absent if the answer had the right content. */
  readonly problem?: string | undefined;
  /** The configuration of encryption that the apiserver's manifest names, if the host lacks that file. */
  readonly missingKeyFile?: string | undefined;
}

export interface WatchView {
  readonly seesChanges: boolean;
  /** How many objects the client still has in its cache although they no longer exist. */
  readonly staleObjects: number;
}
