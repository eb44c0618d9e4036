// Journal events with what the API and etcd reported about nodes, pods, leases and etcd members.
import type { RunTimestamp } from '../util/clock.ts';
import type { HeartbeatEvent, SilentNodeExamined } from './heartbeats.ts';
import type {
  ConsistencyCheckCounts,
  WorkloadLeaseEvent,
  PodsSnapshotEvent,
  DesiredReplicasEvent,
  PodWorkloadDetails,
  InconsistentAnswerEvent,
} from './workloads.ts';

export interface NodeReadinessEvent {
  readonly type: 'nodes';
  readonly atMs: number;
  readonly ready: readonly string[];
  readonly notReady: readonly string[];
}

/**
 * holdfast's own watch on the cluster has opened or closed. The watch connects directly to one apiserver at a time, and sees no changes
 * while it is closed.
 */
export interface ClusterWatchEvent extends RunTimestamp {
  readonly type: 'cluster.watch';
  /** The apiserver's host. */
  readonly host: string;
  readonly change: 'opened' | 'closed';
  readonly detail?: string | undefined;
  /** The version of the apiserver, such as "v1.34.3". Only `holdfast watch` records it. */
  readonly version?: string | undefined;
}

/** A node's state, at the start and after each change. */
export interface NodeStateEvent extends RunTimestamp {
  readonly type: 'node';
  readonly node: string;
  readonly ready: 'True' | 'False' | 'Unknown';
  readonly reason?: string | undefined;
  /** Set if the node accepts no new pods. Older records lack this field and the following fields. */
  readonly cordoned?: true;
  /** The version of the node's kubelet. */
  readonly kubelet?: string | undefined;
  /** The node's boot ID, which changes at each boot. */
  readonly boot?: string | undefined;
  readonly deleted?: true;
}

/** A pod's state, at the start and after each change. */
export interface PodStateEvent extends RunTimestamp, Partial<PodWorkloadDetails> {
  readonly type: 'pod';
  /** The pod's name, as "<namespace>/<name>". */
  readonly pod: string;
  readonly node?: string | undefined;
  readonly phase: string;
  readonly ready: boolean;
  /** "begun" means that the pod is terminating, and "gone" that it has been deleted. */
  readonly deleted?: 'begun' | 'gone' | undefined;
  /** The image tag, only for static pods. Older records lack this field. */
  readonly version?: string | undefined;
  /** When the container started, by the clock of its node. Only static pods have this field. */
  readonly started?: string | undefined;
}

/** A leader-election lease, at the start and after each renewal. */
export interface LeaderLeaseEvent extends RunTimestamp {
  readonly type: 'lease';
  /** The name of the lease: kube-controller-manager or kube-scheduler. */
  readonly lease: string;
  /** The holder's host, or its identity if that contains no host. Absent without a holder. */
  readonly holder?: string | undefined;
  readonly transitions: number;
  readonly durationS: number;
}

/** What an etcd member reports, at the start and after each change. */
export interface EtcdMemberEvent extends RunTimestamp {
  readonly type: 'etcd.member';
  readonly host: string;
  readonly memberId: string;
  /** The member ID of the leader. It is absent if this member knows no leader. */
  readonly leaderId?: string | undefined;
  readonly term: number;
}

/** The hash of each etcd member's data at one revision, taken after a scenario to compare the members. */
export interface EtcdHashes {
  readonly type: 'etcd.hashes';
  readonly atMs: number;
  readonly revision: number;
  readonly members: readonly (
    | {
        readonly host: string;
        readonly hash: number;
        /** The revision of the member's last compaction. Hashes can only be compared if this revision is equal. */
        readonly compacted: number;
      }
    /** If a member has no hash, `unknown` gives the reason. */
    | { readonly host: string; readonly hash?: undefined; readonly unknown: string }
  )[];
}

export type ClusterEvent =
  | NodeReadinessEvent
  | ClusterWatchEvent
  | NodeStateEvent
  | HeartbeatEvent
  | SilentNodeExamined
  | PodStateEvent
  | LeaderLeaseEvent
  | EtcdMemberEvent
  | EtcdHashes
  | WorkloadLeaseEvent
  | DesiredReplicasEvent
  | PodsSnapshotEvent
  | ConsistencyCheckCounts
  | InconsistentAnswerEvent;
