// Extracts workload information from a pod: its owner, and how its containers have terminated.
import { isApplicationPod, type OwnedPod, owningWorkloadOf } from '../../../domain/workloads/owners.ts';
import type { PodWorkloadDetails } from '../../../record/workloads.ts';

interface ContainerTermination {
  readonly exitCode: number;
  readonly reason?: string;
  readonly startedAt?: string | null;
  readonly finishedAt?: string | null;
}

export interface ContainerStatus {
  readonly restartCount?: number;
  readonly state?: {
    readonly running?: { readonly startedAt?: string };
    readonly terminated?: ContainerTermination;
  };
  readonly lastState?: { readonly terminated?: ContainerTermination };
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
const CRASH_BACKOFF_RESET_MS = 600_000;
const CRASH_LOOP_ALLOWANCE_MS = 30_000;

export function workloadStateOfPod(pod: WorkloadPod, nowMs = Date.now()): PodWorkloadDetails | undefined {
  if (!isApplicationPod(pod)) return undefined;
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
    owner: owningWorkloadOf(pod).join('/'),
    revision: labels['pod-template-hash'] ?? labels['controller-revision-hash'],
    ...(restarts > 0 && { restarts }),
    ...(last && { ended: last.reason === 'OOMKilled' ? last.reason : `exit code ${last.exitCode}` }),
    ...(disruption && { disruption: disruption.reason }),
    ...(restarts > 1 && last?.finishedAt && isInCrashLoop(last, nowMs) && { loopedAt: last.finishedAt }),
  };
}

/**
 * Returns whether a container is likely to crash again: its last run was short, and its current run is not yet much longer. The reason
 * "Unknown" means that the host went down, which is not a crash.
 */
function isInCrashLoop({ startedAt, finishedAt, reason }: ContainerTermination, nowMs: number): boolean {
  const endedMs = Date.parse(finishedAt ?? '');
  const lastRunMs = endedMs - Date.parse(startedAt ?? '');
  return (
    reason !== 'Unknown' &&
    lastRunMs < CRASH_BACKOFF_RESET_MS &&
    nowMs - endedMs < 2 * lastRunMs + CRASH_LOOP_ALLOWANCE_MS
  );
}
