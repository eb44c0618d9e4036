// How many pods the owner of each workload wanted, and when its template was changed.
import type { JournalEvent } from '../../record/events.ts';
import type { ReplicasWanted } from '../../record/workloads.ts';
import { groupedBy } from '../../util/grouped.ts';
import { eventsOfType } from '../scenario-view.ts';

/** A workload and its pods arrive on different watches, so a change may be seen after its effect. */
export const REORDERED_MS = 2_000;

export class Wanted {
  readonly #changes: ReadonlyMap<string, readonly ReplicasWanted[]>;

  constructor(events: readonly JournalEvent[]) {
    this.#changes = groupedBy(eventsOfType(events, 'replicas'), ({ workload }) => workload);
  }

  /** The fewest around that time. undefined: not recorded. */
  at(workload: string, atMs: number): number | undefined {
    const all = this.#changes.get(workload) ?? [];
    const first = Math.max(
      0,
      all.findLastIndex((one) => one.atMs <= atMs),
    );
    const near = all.filter(
      (one, index) => index === first || (index > first && one.atMs <= atMs + REORDERED_MS),
    );
    return near.length === 0 ? undefined : Math.min(...near.map(({ wanted }) => wanted));
  }

  /** The times at which it changed. */
  timesOf(workload: string): readonly number[] {
    return (this.#changes.get(workload) ?? []).map(({ atMs }) => atMs);
  }

  /** Whether it is known that its owner has not changed it until then. */
  isUntouched(workload: string, atMs: number): boolean {
    const [first, second] = this.#changes.get(workload) ?? [];
    return first !== undefined && (second?.atMs ?? Infinity) > atMs + REORDERED_MS;
  }
}
