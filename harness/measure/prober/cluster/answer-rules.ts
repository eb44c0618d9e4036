// The rules for right answers, for one client. Changes are made one after another, and numbered in that order.
import type { WrongAnswer } from '../../../record/workloads.ts';

export type Breach = Pick<WrongAnswer, 'rule' | 'detail'>;

/** Each object is created, updated and deleted. */
export const STEPS = ['ADDED', 'MODIFIED', 'DELETED'] as const;
/** A watch that lags behind so many consistent reads of its own connection is not merely slow. */
const PATIENCE = 100;
const REMEMBERED = 100;

export interface Acknowledged {
  readonly change: number;
  /** Of the object. A deletion has none in its answer, so it is the lowest possible one. */
  readonly revision: number;
  /** Of all writes so far. It is higher than `revision` if etcd has gone back in time. */
  readonly highest: number;
}

function inWords(change: number): string {
  return `the ${['creation', 'update', 'deletion'][change % STEPS.length] ?? ''} of object ${Math.floor(change / STEPS.length)}`;
}

/** @param ofObject undefined if the list does not contain it */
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

/** What a watch has delivered, and what it still owes. It outlasts connections, as the cache of a controller does. */
export class WatchAccount {
  /** Where the watch continues. */
  revision: number;
  readonly #owed = new Set<number>();
  #delivered: number[] = [];
  #lag = 0;

  constructor(revision: number) {
    this.revision = revision;
  }

  /** Before the write, because its event can overtake its answer. */
  expect(change: number): void {
    this.#owed.add(change);
  }

  /** The write was not acknowledged, so it may arrive or not. */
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

  /** @param change that a read on the connection of the watch has shown; undefined if the read failed */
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
