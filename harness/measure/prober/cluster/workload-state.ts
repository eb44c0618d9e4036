// Extracts workload information from a pod: its owner, and how its containers have terminated.
import { isApplication, type OwnedPod, ownerOf } from '../../../domain/owners.ts';
import type { Workload } from '../../../record/workloads.ts';

interface Ending {
  readonly exitCode: number;
  readonly reason?: string;
  readonly startedAt?: string | null;
  readonly finishedAt?: string | null;
}

export interface ContainerStatus {
  readonly restartCount?: number;
  readonly state?: { readonly running?: { readonly startedAt?: string }; readonly terminated?: Ending };
  readonly lastState?: { readonly terminated?: Ending };
}

export interface WorkloadPod extends OwnedPod {
  readonly status?: {
    readonly containerStatuses?: readonly ContainerStatus[];
    /** The statuses of init containers, which include sidecars. */
    readonly initContainerStatuses?: readonly ContainerStatus[];
    readonly conditions?: readonly {
      readonly type: string;
      readonly status: string;
      readonly reason?: string;
    }[];
  };
}

/** After a container has run for this long, the kubelet also forgets its earlier crashes. */
const STABLE_MS = 600_000;
const LOOP_ALLOWANCE_MS = 30_000;

export function workloadOf(pod: WorkloadPod, nowMs = Date.now()): Workload | undefined {
  if (!isApplication(pod)) return undefined;
  const {
    metadata: { labels = {} },
    status,
  } = pod;
  const containers = [
    ...(status?.containerStatuses ?? []),
    ...(status?.initContainerStatuses ?? []).filter(({ restartCount }) => restartCount),
  ];
  const restarts = containers.reduce((sum, { restartCount = 0 }) => sum + restartCount, 0);
  const [last] = containers
    .flatMap(({ state, lastState }) => state?.terminated ?? lastState?.terminated ?? [])
    .sort((one, other) => (other.finishedAt ?? '').localeCompare(one.finishedAt ?? ''));
  const disruption = status?.conditions?.find(
    (one) => one.type === 'DisruptionTarget' && one.status === 'True',
  );
  return {
    owner: ownerOf(pod).join('/'),
    revision: labels['pod-template-hash'] ?? labels['controller-revision-hash'],
    ...(restarts > 0 && { restarts }),
    ...(last && { ended: last.reason === 'OOMKilled' ? last.reason : `exit code ${last.exitCode}` }),
    ...(disruption && { disruption: disruption.reason }),
    ...(restarts > 1 && last?.finishedAt && isDueAgain(last, nowMs) && { loopedAt: last.finishedAt }),
  };
}

/**
 * Returns whether a container is likely to crash again: its last run was short, and its current run is not yet much longer. The reason
 * "Unknown" means that the host went down, which is not a crash.
 */
function isDueAgain({ startedAt, finishedAt, reason }: Ending, nowMs: number): boolean {
  const endedMs = Date.parse(finishedAt ?? '');
  const lifeMs = endedMs - Date.parse(startedAt ?? '');
  return reason !== 'Unknown' && lifeMs < STABLE_MS && nowMs - endedMs < 2 * lifeMs + LOOP_ALLOWANCE_MS;
}
