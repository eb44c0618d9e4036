// Parses the stream of a Kubernetes watch: one JSON object per line, split into chunks at any position.

import type { LeaseLikeObject } from '../../domain/heartbeats.ts';

import type { PodWorkloadDetails } from '../../record/workloads.ts';
import { type ContainerStatus, workloadStateOfPod } from './cluster/workload-state.ts';

export interface WatchEvent {
  readonly type: 'ADDED' | 'MODIFIED' | 'DELETED' | 'BOOKMARK' | 'ERROR';
  readonly object: WatchedObject;
}

/** The fields of Kubernetes objects that the prober uses, for all watched kinds together. */
export interface WatchedObject {
  readonly metadata: {
    readonly annotations?: Readonly<Record<string, string>>;
    readonly name?: string;
    readonly uid?: string;
    readonly namespace?: string;
    readonly resourceVersion?: string;
    readonly generation?: number;
    readonly deletionTimestamp?: string;
    readonly labels?: Readonly<Record<string, string>>;
  };
  readonly spec?: NonNullable<LeaseLikeObject['spec']> & {
    readonly nodeName?: string;
    readonly replicas?: number;
    readonly unschedulable?: boolean;
    readonly containers?: readonly { readonly image?: string }[];
  };
  readonly status?: {
    readonly phase?: string;
    readonly nodeInfo?: { readonly kubeletVersion?: string; readonly bootID?: string };
    readonly containerStatuses?: readonly ContainerStatus[];
    readonly conditions?: readonly {
      readonly type: string;
      readonly status: 'True' | 'False' | 'Unknown';
      readonly reason?: string;
    }[];
  };
  /** Computed by `stripUnusedFields`, which drops the fields from which it is derived. */
  readonly workload?: PodWorkloadDetails;
  /** The HTTP status in the Status object of an ERROR event. 410 means that the requested resource version has expired. */
  readonly code?: number;
  readonly message?: string;
}

export class WatchEventParser {
  #rest = '';

  /**
   * @returns the events that this chunk completes
   * @throws SyntaxError for invalid JSON, after which the stream is unusable
   */
  push(chunk: string): WatchEvent[] {
    const lines = (this.#rest + chunk).split('\n');
    this.#rest = lines.pop() ?? '';
    return lines.filter((line) => line !== '').map((line) => JSON.parse(line) as WatchEvent);
  }
}

/** The kubelet adds this annotation to the mirror pods that represent its static pods. */
export const MIRROR_POD_ANNOTATION = 'kubernetes.io/config.mirror';

/** Keeps only the fields that the prober uses. Most of the size of a node or pod is images, containers and managed fields. */
export function stripUnusedFields(object: WatchedObject): WatchedObject {
  const { metadata, spec, status } = object;
  // Leader-election objects have no status. Their metadata is kept whole, because old releases store the election in an annotation.
  if (!status) return { metadata, ...(spec && { spec }) };
  const { name, uid, namespace, resourceVersion, generation, deletionTimestamp, annotations } = metadata;
  if (spec?.replicas !== undefined)
    return {
      metadata: omitUndefined({ name, namespace, resourceVersion, generation }),
      spec: { replicas: spec.replicas },
    };
  const conditions = status.conditions?.filter(({ type }) => type === 'Ready');
  const { kubeletVersion, bootID } = status.nodeInfo ?? {};
  const isStatic = annotations?.[MIRROR_POD_ANNOTATION] !== undefined;
  const workload = workloadStateOfPod(object);
  return {
    ...(workload && { workload }),
    metadata: omitUndefined({
      ...{ name, uid, namespace, resourceVersion, deletionTimestamp },
      annotations: isStatic ? { [MIRROR_POD_ANNOTATION]: '' } : undefined,
    }),
    spec: omitUndefined({
      ...{ nodeName: spec?.nodeName, unschedulable: spec?.unschedulable },
      containers: isStatic ? spec?.containers?.slice(0, 1).map(({ image = '' }) => ({ image })) : undefined,
    }),
    status: omitUndefined({
      ...{ phase: status.phase, conditions },
      nodeInfo: status.nodeInfo && omitUndefined({ kubeletVersion, bootID }),
      containerStatuses: isStatic ? status.containerStatuses?.slice(0, 1) : undefined,
    }),
  };
}

function omitUndefined<T extends object>(fields: T): { [Key in keyof T]: NonNullable<T[Key]> } {
  return Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined)) as never;
}
