// The ledger of writes of a watch. A watch can last for days, so its records are read back and removed in between.
import { randomUUID } from 'node:crypto';
import type { Api } from '../kube/client.ts';
import type { OwnNamespace } from '../kube/namespace.ts';
import type { Right } from '../kube/rights.ts';
import type { RunningProbes } from '../probes/sampler.ts';
import { LEDGER_KEYS, readLedger, recordsIn, removeLedger } from '../probes/workload/ledger.ts';
import type { JournalWriter } from '../record/events.ts';
import type { RunClock } from '../util/clock.ts';
import { asError, HoldfastError } from '../util/errors.ts';

/** Keeps fewer than 2,000 records on the cluster. */
const INTERVAL_MS = 5 * 60_000;

export const WRITE_RIGHTS: readonly Right[] = ['create', 'list', 'deletecollection'].map((verb) => {
  return { verb, resource: 'configmaps' };
});

export interface Measured {
  readonly probes: RunningProbes;
  readonly journal: JournalWriter;
  readonly clock: RunClock;
}

export class WatchedWrites {
  /** Path of the records. */
  readonly collection: string;
  /** For the prober. */
  readonly ledger = { id: randomUUID() as string, keys: LEDGER_KEYS };
  readonly #namespace: OwnNamespace;
  readonly #api: Api;
  #current = this.ledger.id;
  /** Ledgers that are complete, with the time until which they contain every acknowledged write. */
  readonly #unread: { readonly id: string; readonly atMs: number }[] = [];
  #measured: Measured | undefined;
  #timer: NodeJS.Timeout | undefined;
  #work = Promise.resolve();
  #hasEnded = false;

  constructor(api: Api, namespace: OwnNamespace) {
    this.#namespace = namespace;
    this.collection = recordsIn(namespace.name);
    this.#api = {
      request: (...asked) =>
        this.#hasEnded ? Promise.reject(new HoldfastError('the watch has ended')) : api.request(...asked),
    };
  }

  begin(measured: Measured, intervalMs = INTERVAL_MS): void {
    this.#measured = measured;
    this.#timer = setInterval(() => {
      this.#work = this.#work.then(() => this.#turnOver(measured)).then(() => undefined);
    }, intervalMs);
  }

  /** Reads back what is left, after the last write. */
  async end(): Promise<void> {
    clearInterval(this.#timer);
    await this.#work;
    if (this.#measured) {
      const { journal, clock } = this.#measured;
      this.#unread.push({ id: this.#current, atMs: clock.now() });
      const problem = await this.#read(this.#measured);
      const text = `cannot read back all writes: ${problem ?? ''}`;
      if (problem !== undefined) journal.append({ type: 'note', atMs: clock.now(), text });
    }
    this.#hasEnded = true;
  }

  /** Later writes go to another ledger. If this one cannot be read now, that is tried again next time. */
  async #turnOver(measured: Measured): Promise<void> {
    const ended = { id: this.#current, atMs: measured.clock.now() };
    this.#current = randomUUID();
    await measured.probes.mark({ ledger: this.#current });
    this.#unread.push(ended);
    await this.#read(measured);
  }

  /** In the order of writing, because each reading vouches for all writes before it. @returns what failed */
  async #read({ journal }: Measured): Promise<string | undefined> {
    try {
      for (let next = this.#unread[0]; next; next = this.#unread[0]) {
        const { id, atMs } = next;
        const content = await readLedger(this.#api, this.#namespace.name, id);
        await this.#namespace.requireIntact();
        journal.append({ type: 'ledger.read', atMs, ...content, removed: true });
        this.#unread.shift();
        // The namespace is removed in the end, with what may be left.
        void removeLedger(this.#api, this.#namespace.name, id).catch(() => undefined);
      }
      return undefined;
    } catch (thrown) {
      return asError(thrown).message;
    }
  }
}
