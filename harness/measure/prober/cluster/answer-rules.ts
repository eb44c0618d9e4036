// The consistency rules for the API's answers to one client. The writer makes its changes one after another, and numbers them in that
// order.
import type { WrongAnswer } from '../../../record/workloads.ts';

export type Breach = Pick<WrongAnswer, 'rule' | 'detail'>;

/** The watch events of one test object, in order: it is created, updated and deleted. */
export const STEPS = ['ADDED', 'MODIFIED', 'DELETED'] as const;
/** If a watch delivers nothing during this many consistent reads on its own connection, it has missed changes and is not merely slow. */
const PATIENCE = 100;
const REMEMBERED = 100;

export interface Acknowledged {
  readonly change: number;
  /** The revision of the written object. The answer to a deletion has no revision, so the lowest possible revision is assumed. */
  readonly revision: number;
  /** The highest revision of all writes so far. It is higher than `revision` if etcd has gone back in time. */
  readonly highest: number;
}

function inWords(change: number): string {
  return `the ${['creation', 'update', 'deletion'][change % STEPS.length] ?? ''} of object ${Math.floor(change / STEPS.length)}`;
}

/**
 * Checks whether a list is older than an acknowledged write.
 * @param objectRevision undefined if the list does not contain the object
 */
export function staleRead(
  { change, revision, highest }: Acknowledged,
  ofList: number,
  ofObject: number | undefined,
): Breach[] {
  const rule = 'stale read';
  if (ofList < highest)
    return [{ rule, detail: `a list at revision ${ofList}, after ${highest} was acknowledged` }];
  if (ofObject === undefined || ofObject >= revision) return [];
  return [{ rule, detail: `revision ${ofObject}, after ${inWords(change)} was acknowledged` }];
}

/**
 * Tracks which changes a watch has delivered and which are still expected. The state survives reconnects, as the cache of a controller
 * does.
 */
export class WatchAccount {
  /** The revision from which the watch resumes. */
  revision: number;
  readonly #owed = new Set<number>();
  #delivered: number[] = [];
  #lag = 0;

  constructor(revision: number) {
    this.revision = revision;
  }

  /** Marks a change as expected. Call this before the write, because the watch event can arrive before the answer to the write. */
  expect(change: number): void {
    this.#owed.add(change);
  }

  /** Stops expecting a change whose write was not acknowledged. Its event may or may not arrive. */
  forgive(change: number): void {
    this.#owed.delete(change);
  }

  deliver(change: number, revision: number): Breach[] {
    const what = `${inWords(change)} at revision ${revision}`;
    if (this.#delivered.includes(change))
      return [{ rule: 'repeated change', detail: `${what} arrived twice` }];
    this.#delivered = [...this.#delivered.slice(-REMEMBERED), change];
    this.#owed.delete(change);
    this.#lag = 0;
    if (revision <= this.revision)
      return [{ rule: 'change out of order', detail: `${what} arrived after ${this.revision}` }];
    this.revision = revision;
    return this.#missedBefore(change, `before ${what}`);
  }

  /** @param change the change that a read on the watch's connection has just shown; undefined if the read failed */
  afterRead(change: number | undefined): Breach[] {
    this.#lag = change === undefined ? 0 : this.#lag + 1;
    if (change === undefined || this.#lag < PATIENCE) return [];
    this.#lag = 0;
    return this.#missedBefore(change, `while ${PATIENCE} later changes could be read`);
  }

  #missedBefore(change: number, when: string): Breach[] {
    const missed = [...this.#owed].filter((one) => one < change);
    for (const one of missed) this.#owed.delete(one);
    const more = missed.length > 1 ? ` and ${missed.length - 1} more` : '';
    return missed
      .slice(0, 1)
      .map((first) => ({ rule: 'missed change', detail: `${inWords(first)}${more} did not arrive ${when}` }));
  }
}
