// The events in the life of a fault.
import type { ProcessName } from '../domain/description.ts';
import type { ClusterState } from '../domain/snapshot.ts';

export type FaultEvent =
  | SnapshotTaken
  | FaultRefused
  | FaultPrepared
  | FaultInjected
  | FaultEvidence
  | FaultRemained
  | FaultHealed
  | HealingFailed;

/** The state of the cluster just before the fault that is prepared or refused next. Absent in older journals. */
export interface SnapshotTaken {
  readonly type: 'snapshot';
  readonly atMs: number;
  readonly snapshot: ClusterState;
}

/** Written before the injection, so that any process can undo it. */
export interface FaultPrepared {
  readonly type: 'fault.prepared';
  readonly atMs: number;
  readonly id: string;
  readonly kind: string;
  /** One or more host names, separated by commas. */
  readonly target: string;
  readonly params: Readonly<Record<string, string | number | boolean>>;
  /** After this time the fault is undone automatically. Absent in older journals. */
  readonly limitMs?: number;
  readonly effect?: FaultEffect;
  /** Set for a step of maintenance, which is not healed: the parts of the fingerprint that it changes for good. */
  readonly changes?: readonly string[];
}

/** What does not work while the fault is active. Expectations are computed from this. */
export interface FaultEffect {
  /** Hosts without power. */
  readonly hostsDown?: readonly string[];
  /** Those of `hostsDown` that boot again while the fault is active. */
  readonly hostsComeBack?: readonly string[];
  /** Hosts whose processes are paused while the kernel still answers: connections open, requests hang. */
  readonly hostsFrozen?: readonly string[];
  readonly processesDown?: readonly {
    readonly host: string;
    readonly process: ProcessName;
    /**
     * stopped: asked to end, so it can clean up; killed (the default): ended immediately; paused: it exists but does nothing.
     */
    readonly how?: 'stopped' | 'killed' | 'paused';
    /** Its supervisor restarts it while the fault is active. */
    readonly comesBack?: true;
  }[];
  /** Lost packets, in one direction each. */
  readonly cuts?: readonly {
    readonly from: string;
    readonly to: string;
    /** vrrp: only VRRP adverts. */
    readonly traffic: 'all' | 'vrrp';
  }[];
  /** Links on which connections to some TCP ports fail. The target of the fault, `from`, is also listed as impaired. */
  readonly portCuts?: readonly {
    readonly from: string;
    readonly to: string;
    readonly ports: readonly number[];
  }[];
  /** Hosts that are too slow or unreliable to expect anything of them. */
  readonly impaired?: readonly { readonly host: string; readonly by: string }[];
  /** etcd answers reads, but refuses every write. */
  readonly etcdRefusesWrites?: true;
  /** The API rejects every new pod. */
  readonly podsRefused?: true;
  /** Nodes whose pods may start again at any time, while the rest of the host works. */
  readonly podsRestart?: readonly string[];
  /** etcd gets the data of a snapshot with this revision, so writes after it are lost, and no others. */
  readonly etcdRestoredTo?: number;
}

/** A fault that was not allowed. Nothing was touched. */
export interface FaultRefused {
  readonly type: 'fault.refused';
  readonly atMs: number;
  readonly kind: string;
  readonly target: string;
  readonly reason: string;
}

export interface FaultInjected {
  readonly type: 'fault.injected';
  readonly atMs: number;
  readonly id: string;
  /** The fault took effect between these two times. */
  readonly fromMs: number;
  readonly toMs: number;
}

export interface FaultEvidence {
  readonly type: 'fault.evidence';
  readonly atMs: number;
  readonly id: string;
  readonly evidence: readonly Evidence[];
}

/** Whether the fault was still in force just before its healing. Absent in older journals, and if holdfast healed it in a hurry. */
export interface FaultRemained {
  readonly type: 'fault.remained';
  readonly atMs: number;
  readonly id: string;
  readonly evidence: readonly Evidence[];
  /** Why the witnesses could not be asked. */
  readonly unread?: string;
}

/** What an independent witness found about a fault. */
export interface Evidence {
  readonly witness: string;
  readonly holds: boolean;
  readonly detail: string;
}

export interface FaultHealed {
  readonly type: 'fault.healed';
  readonly atMs: number;
  /** When healing began: the fault may have lost its effect since then. Absent in older journals. */
  readonly fromMs?: number;
  readonly id: string;
  readonly by: 'scenario' | 'harness';
}

/** An attempt to heal has failed. The fault may have lost its effect nevertheless, since `fromMs`. */
export interface HealingFailed {
  readonly type: 'healing.failed';
  readonly atMs: number;
  readonly fromMs: number;
  readonly id: string;
  readonly reason: string;
}
