// Tracks the desired number of replicas of each workload, and when its pod template was changed.
import type { JournalEvent } from '../../../record/events.ts';
import type { DesiredReplicasEvent } from '../../../record/workloads.ts';
import { eventsOfType } from '../scenario-view.ts';

/**
 * Workloads and pods arrive on different watches, so a change of a workload may be recorded up to this long after its effect on the pods.
 */
export const MAX_WATCH_SKEW_MS = 2_000;

export class DesiredReplicas {
  readonly #changes: ReadonlyMap<string, readonly DesiredReplicasEvent[]>;

  constructor(events: readonly JournalEvent[]) {
    this.#changes = Map.groupBy(eventsOfType(events, 'replicas'), ({ workload }) => workload);
  }

  /** Returns the lowest desired number of replicas around that time, or undefined if none was recorded. */
  at(workload: string, atMs: number): number | undefined {
    const all = this.#changes.get(workload) ?? [];
    const first = Math.max(
      0,
      all.findLastIndex((one) => one.atMs <= atMs),
    );
    const near = all.filter(
      (one, index) => index === first || (index > first && one.atMs <= atMs + MAX_WATCH_SKEW_MS),
    );
    return near.length === 0 ? undefined : Math.min(...near.map(({ wanted }) => wanted));
  }

  /** Returns the times at which a change of the workload was recorded. */
  timesOf(workload: string): readonly number[] {
    return (this.#changes.get(workload) ?? []).map(({ atMs }) => atMs);
  }

  /** Whether the record shows that the workload's owner had not changed the workload by that time. */
  isUntouched(workload: string, atMs: number): boolean {
    const [first, second] = this.#changes.get(workload) ?? [];
    return first !== undefined && (second?.atMs ?? Infinity) > atMs + MAX_WATCH_SKEW_MS;
  }
}
