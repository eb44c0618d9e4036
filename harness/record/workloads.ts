// Events about the workloads of a cluster, and about the correctness of the API's answers. Part of the journal.
import type { ClusterPods } from '../domain/workloads/pods.ts';
import type { RunTimestamp } from '../util/clock.ts';

/** The workload details of a pod that is meant to keep running, and belongs to neither the control plane nor holdfast. */
export interface PodWorkloadDetails {
  /** The pod's controller, such as "Deployment/shop". A pod without a controller is its own owner. */
  readonly owner: string;
  /** The hash of the pod's template. */
  readonly revision?: string | undefined;
  /** The total restart count of the pod's containers. The field is absent if there were no restarts. */
  readonly restarts?: number | undefined;
  /** How the most recently terminated container ended, such as "exit code 1" or "OOMKilled". */
  readonly ended?: string | undefined;
  /** Reason of the condition DisruptionTarget, such as DeletionByTaintManager. */
  readonly disruption?: string | undefined;
  /** Set if the pod was in a crash loop when it was first seen. The value is the time of its last crash, by the clock of its node. */
  readonly loopedAt?: string | undefined;
}

/** The lease of a workload, at the start and when its holder changes. */
export interface WorkloadLeaseEvent extends RunTimestamp {
  readonly type: 'lease.held';
  /** The name of the lease, as "<namespace>/<name>". */
  readonly lease: string;
  /** The holder's full identity, which changes each time the holder starts. The field is absent if the lease was released. */
  readonly holder?: string | undefined;
  readonly durationS: number;
}

/** A Deployment or StatefulSet, at the start and after each change of its spec. Absent in older records. */
export interface DesiredReplicasEvent extends RunTimestamp {
  readonly type: 'replicas';
  /** The workload's kind and name, such as "Deployment shop/web". */
  readonly workload: string;
  /** The desired number of replicas, which is 0 once the workload is deleted. */
  readonly wanted: number;
  readonly generation: number;
}

/**
 * The pod data from which the model predicts the loss of workloads. It is read before a fault that may affect pods, and at the start of a
 * watch.
 */
export interface PodsSnapshotEvent {
  readonly type: 'pods';
  readonly atMs: number;
  readonly pods: ClusterPods;
}

/** How many answers were compared with acknowledged writes since the last event of this type. */
export interface ConsistencyCheckCounts extends RunTimestamp {
  readonly type: 'answers';
  /** The number of reads that were checked, by the apiserver's host or API_ENDPOINT_NAME. `changes` counts watch events in the same way. */
  readonly reads: Readonly<Record<string, number>>;
  readonly changes: Readonly<Record<string, number>>;
}

export const API_ENDPOINT_NAME = 'the endpoint';

export interface InconsistentAnswerEvent extends RunTimestamp {
  readonly type: 'answer.wrong';
  readonly from: string;
  readonly rule: 'stale read' | 'missed change' | 'repeated change' | 'change out of order';
  readonly detail: string;
}

/**
 * The `detail` of a `cluster.watch` event when holdfast itself closed the watch. Stored journals contain this text, so it must not change.
 */
export const WATCH_STOPPED_DETAIL = 'the watch was stopped';
