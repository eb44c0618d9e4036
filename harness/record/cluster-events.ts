// What the API and etcd said about nodes, pods, leases and members.
import type { Stamp } from '../util/clock.ts';
import type {
  AnswersCompared,
  LeaseHeld,
  PodsRead,
  ReplicasWanted,
  Workload,
  WrongAnswer,
} from './workloads.ts';

export interface NodesSeen {
  readonly type: 'nodes';
  readonly atMs: number;
  readonly ready: readonly string[];
  readonly notReady: readonly string[];
}

/** holdfast's own watch on the cluster, directly on one apiserver at a time. While it is closed, nothing is seen. */
export interface ClusterWatch extends Stamp {
  readonly type: 'cluster.watch';
  /** The apiserver's host. */
  readonly host: string;
  readonly change: 'opened' | 'closed';
  readonly detail?: string | undefined;
  /** Of the apiserver, such as "v1.34.3". Only recorded by `holdfast watch`. */
  readonly version?: string | undefined;
}

/** A node's state, at the start and after each change. */
export interface NodeCondition extends Stamp {
  readonly type: 'node';
  readonly node: string;
  readonly ready: 'True' | 'False' | 'Unknown';
  readonly reason?: string | undefined;
  /** It accepts no new pods. Like the following, absent in older records. */
  readonly cordoned?: true;
  /** Version of its kubelet. */
  readonly kubelet?: string | undefined;
  /** Changes when it boots. */
  readonly boot?: string | undefined;
  readonly deleted?: true;
}

/** A pod's state, at the start and after each change. */
export interface PodState extends Stamp, Partial<Workload> {
  readonly type: 'pod';
  /** <namespace>/<name> */
  readonly pod: string;
  readonly node?: string | undefined;
  readonly phase: string;
  readonly ready: boolean;
  /** begun: it is being deleted; gone: it is deleted. */
  readonly deleted?: 'begun' | 'gone' | undefined;
  /** Of static pods: the tag of its image. Absent in older records. */
  readonly version?: string | undefined;
  /** Of static pods: when its container started, by the clock of its node. */
  readonly started?: string | undefined;
}

/** A leader-election lease, at the start and after each renewal. */
export interface LeaseSeen extends Stamp {
  readonly type: 'lease';
  /** kube-controller-manager, kube-scheduler */
  readonly lease: string;
  /** The holder's host, or its identity if that contains no host. Absent without a holder. */
  readonly holder?: string | undefined;
  readonly transitions: number;
  readonly durationS: number;
}

/** What an etcd member reports, at the start and after each change. */
export interface EtcdMember extends Stamp {
  readonly type: 'etcd.member';
  readonly host: string;
  readonly memberId: string;
  /** Absent if it knows no leader. */
  readonly leaderId?: string | undefined;
  readonly term: number;
}

/** What each etcd member stores, compared after a scenario at one revision. */
export interface EtcdHashes {
  readonly type: 'etcd.hashes';
  readonly atMs: number;
  readonly revision: number;
  readonly members: readonly (
    | {
        readonly host: string;
        readonly hash: number;
        /** Revision of its last compaction. Hashes of different ones cannot be compared. */
        readonly compacted: number;
      }
    /** Why there is no hash. */
    | { readonly host: string; readonly hash?: undefined; readonly unknown: string }
  )[];
}

export type ClusterEvent =
  | NodesSeen
  | ClusterWatch
  | NodeCondition
  | PodState
  | LeaseSeen
  | EtcdMember
  | EtcdHashes
  | LeaseHeld
  | ReplicasWanted
  | PodsRead
  | AnswersCompared
  | WrongAnswer;
