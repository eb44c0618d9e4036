// Events about the workloads of a cluster, and about the correctness of the API's answers. Part of the journal.
import type { ClusterPods } from '../domain/pods.ts';
import type { Stamp } from '../util/clock.ts';

/** Of a pod that is meant to keep running, and is no part of the control plane or of holdfast. */
export interface Workload {
  /** "Deployment/shop"; without a controller, the pod itself. */
  readonly owner: string;
  /** Hash of its template. */
  readonly revision?: string | undefined;
  /** Of all its containers. Absent without any. */
  readonly restarts?: number | undefined;
  /** How the last of its containers ended: "exit code 1", "OOMKilled". */
  readonly ended?: string | undefined;
  /** Reason of the condition DisruptionTarget, such as DeletionByTaintManager. */
  readonly disruption?: string | undefined;
  /** Set if it was restarting again and again when it was first seen: the last time, by the clock of its node. */
  readonly loopedAt?: string | undefined;
}

/** The lease of a workload, at the start and when its holder changes. */
export interface LeaseHeld extends Stamp {
  readonly type: 'lease.held';
  /** <namespace>/<name> */
  readonly lease: string;
  /** Its whole identity, which changes with each start. Absent if the lease was released. */
  readonly holder?: string | undefined;
  readonly durationS: number;
}

/** A Deployment or StatefulSet, at the start and after each change of its spec. Absent in older records. */
export interface ReplicasWanted extends Stamp {
  readonly type: 'replicas';
  /** "Deployment shop/web" */
  readonly workload: string;
  /** 0 once it is deleted. */
  readonly wanted: number;
  readonly generation: number;
}

/** What the model needs to predict the loss of workloads: before a fault that may cost pods, and at the start of a watch. */
export interface PodsRead {
  readonly type: 'pods';
  readonly atMs: number;
  readonly pods: ClusterPods;
}

/** How many answers were compared with acknowledged writes since the last event of this type. */
export interface AnswersCompared extends Stamp {
  readonly type: 'answers';
  /** By apiserver, or ENDPOINT. */
  readonly reads: Readonly<Record<string, number>>;
  readonly changes: Readonly<Record<string, number>>;
}

export const ENDPOINT = 'the endpoint';

export interface WrongAnswer extends Stamp {
  readonly type: 'answer.wrong';
  readonly from: string;
  readonly rule: 'stale read' | 'missed change' | 'repeated change' | 'change out of order';
  readonly detail: string;
}

/** The detail of a `cluster.watch` that holdfast closed itself. Stored journals contain it. */
export const WATCH_STOPPED = 'the watch was stopped';
