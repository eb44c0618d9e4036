// The consistency rules for the API's answers to one client. The writer makes its changes one after another, and numbers them in that
// order.
import type { InconsistentAnswerEvent } from '../../../record/workloads.ts';

export type ConsistencyBreach = Pick<InconsistentAnswerEvent, 'rule' | 'detail'>;

/** The watch events of one test object, in order: it is created, updated and deleted. */
export const OBJECT_LIFECYCLE_EVENTS = ['ADDED', 'MODIFIED', 'DELETED'] as const;
/** If a watch delivers nothing during this many consistent reads on its own connection, it has missed changes and is not merely slow. */
const MAX_WATCH_LAG_READS = 100;
const DELIVERED_HISTORY_SIZE = 100;

export interface AcknowledgedChange {
  readonly change: number;
  /** The revision of the written object. The answer to a deletion has no revision, so the lowest possible revision is assumed. */
  readonly revision: number;
  /** The highest revision of all writes so far. It is higher than `revision` if etcd has gone back in time. */
  readonly highest: number;
}

function describeObjectChange(change: number): string {
  return `the ${['creation', 'update', 'deletion'][change % OBJECT_LIFECYCLE_EVENTS.length] ?? ''} of object ${Math.floor(change / OBJECT_LIFECYCLE_EVENTS.length)}`;
}

/**
 * Checks whether a list is older than an acknowledged write.
 * @param objectRevision undefined if the list does not contain the object
 */
export function detectStaleRead(
  { change, revision, highest }: AcknowledgedChange,
  listRevision: number,
  objectRevision: number | undefined,
): ConsistencyBreach[] {
  const rule = 'stale read';
  if (listRevision < highest)
    return [{ rule, detail: `a list at revision ${listRevision}, after ${highest} was acknowledged` }];
  if (objectRevision === undefined || objectRevision >= revision) return [];
  return [
    { rule, detail: `revision ${objectRevision}, after ${describeObjectChange(change)} was acknowledged` },
  ];
}

/**
 * Tracks which changes a watch has delivered and which are still expected. The state survives reconnects, as the cache of a controller
 * does.
 */
export class WatchDeliveryTracker {
  /** The revision from which the watch resumes. */
  revision: number;
  readonly #expected = new Set<number>();
  #delivered: number[] = [];
  #lag = 0;

  constructor(revision: number) {
    this.revision = revision;
  }

  /** Marks a change as expected. Call this before the write, because the watch event can arrive before the answer to the write. */
  expect(change: number): void {
    this.#expected.add(change);
  }

  /** Stops expecting a change whose write was not acknowledged. Its event may or may not arrive. */
  stopExpecting(change: number): void {
    this.#expected.delete(change);
  }

  deliver(change: number, revision: number): ConsistencyBreach[] {
    const what = `${describeObjectChange(change)} at revision ${revision}`;
    if (this.#delivered.includes(change))
      return [{ rule: 'repeated change', detail: `${what} arrived twice` }];
    this.#delivered = [...this.#delivered.slice(-DELIVERED_HISTORY_SIZE), change];
    this.#expected.delete(change);
    this.#lag = 0;
    if (revision <= this.revision)
      return [{ rule: 'change out of order', detail: `${what} arrived after ${this.revision}` }];
    this.revision = revision;
    return this.#missedBefore(change, `before ${what}`);
  }

  /** @param change the change that a read on the watch's connection has just shown; undefined if the read failed */
  afterRead(change: number | undefined): ConsistencyBreach[] {
    this.#lag = change === undefined ? 0 : this.#lag + 1;
    if (change === undefined || this.#lag < MAX_WATCH_LAG_READS) return [];
    this.#lag = 0;
    return this.#missedBefore(change, `while ${MAX_WATCH_LAG_READS} later changes could be read`);
  }

  #missedBefore(change: number, when: string): ConsistencyBreach[] {
    const missed = [...this.#expected].filter((one) => one < change);
    for (const one of missed) this.#expected.delete(one);
    const more = missed.length > 1 ? ` and ${missed.length - 1} more` : '';
    return missed.slice(0, 1).map((first) => ({
      rule: 'missed change',
      detail: `${describeObjectChange(first)}${more} did not arrive ${when}`,
    }));
  }
}
