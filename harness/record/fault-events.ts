// The journal events of a fault, from its preparation to its healing.
import type { ProcessName } from '../domain/description.ts';
import type { ClusterState } from '../domain/snapshot.ts';
import type { DrillEvent } from './drill-events.ts';

export type * from './drill-events.ts';

export type FaultEvent =
  | DrillEvent
  | SnapshotTaken
  | FaultRefused
  | FaultPrepared
  | FaultInjected
  | FaultEvidence
  | FaultEvidenceBeforeHealing
  | FaultHealed
  | HealingFailed;

/** The state of the cluster just before the fault that is prepared or refused next. Absent in older journals. */
export interface SnapshotTaken {
  readonly type: 'snapshot';
  readonly atMs: number;
  readonly snapshot: ClusterState;
}

/** A fault is about to be injected. This event is written first, so that any process can undo the fault. */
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
  /** Set for a maintenance step, which is not healed. It lists the parts of the fingerprint that the step changes permanently. */
  readonly changes?: readonly string[];
}

/** What does not work while the fault is active. Expectations are computed from this. */
export interface FaultEffect {
  /** Hosts without power. */
  readonly hostsDown?: readonly string[];
  /** The hosts in `hostsDown` that boot again while the fault is active. */
  readonly hostsComeBack?: readonly string[];
  /** Hosts whose processes are paused while the kernel still answers: connections open, requests hang. */
  readonly hostsFrozen?: readonly string[];
  readonly processesDown?: readonly {
    readonly host: string;
    readonly process: ProcessName;
    /**
     * "stopped" means that the process was asked to exit and could clean up. "killed" (the default) means that it ended immediately, and
     * "paused" that it still exists but does nothing.
     */
    readonly how?: 'stopped' | 'killed' | 'paused';
    /** Set if the process's supervisor restarts it while the fault is active. */
    readonly comesBack?: true;
  }[];
  /** The links that drop packets. Each entry covers one direction. */
  readonly cuts?: readonly {
    readonly from: string;
    readonly to: string;
    /** "vrrp" means that only VRRP adverts are dropped. */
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
  /** The revision of the snapshot from which etcd is restored. Writes after that revision are lost, and no other writes may be lost. */
  readonly etcdRestoredTo?: number;
  /** Healing does not undo the fault. Only the repair of a drill can. */
  readonly isForGood?: true;
}

/** The safety rules refused a fault, so nothing was changed. */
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

/**
 * Evidence of whether the fault was still in effect just before it was healed. The event is absent in older journals, and if holdfast had
 * to heal the fault urgently.
 */
export interface FaultEvidenceBeforeHealing {
  readonly type: 'fault.remained';
  readonly atMs: number;
  readonly id: string;
  readonly evidence: readonly Evidence[];
  /** Why the evidence could not be collected. */
  readonly unread?: string;
}

/** An independent observation that shows whether a fault is in effect. `witness` names the source of the observation. */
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

/** An attempt to heal a fault has failed. The fault may still have lost its effect at any time since `fromMs`. */
export interface HealingFailed {
  readonly type: 'healing.failed';
  readonly atMs: number;
  readonly fromMs: number;
  readonly id: string;
  readonly reason: string;
}
