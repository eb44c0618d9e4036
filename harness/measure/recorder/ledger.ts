// The writes of a measurement, in parts that are read back and removed while the next one is written.
import { randomUUID } from 'node:crypto';
import type { Api } from '../../kube/client.ts';
import type { OwnNamespace } from '../../kube/namespace.ts';
import type { JournalWriter } from '../../record/events.ts';
import type { RunClock } from '../../util/clock.ts';
import type { ProberConfig } from '../probes/protocol.ts';
import { LEDGER_KEYS, readLedger, removeLedger } from '../workload/ledger.ts';

export interface LedgerPlace {
  readonly api: Api;
  readonly namespace: OwnNamespace;
  readonly clock: RunClock;
  /** All parts are judged together, so one that cannot be read now is read with the next. Otherwise each belongs to one scenario. */
  readonly isContinuous?: true;
}

export class Ledger {
  readonly #place: LedgerPlace;
  #id: string = randomUUID();
  /** Complete parts, with the time until which they contain every acknowledged write. */
  #unread: { readonly id: string; readonly atMs: number }[] = [];
  readonly #closed = new AbortController();

  constructor(place: LedgerPlace) {
    this.#place = place;
  }

  /** For the prober. */
  get config(): NonNullable<ProberConfig['ledger']> {
    return { id: this.#id, keys: LEDGER_KEYS };
  }

  /** Completes the current part. @returns the ID of the next */
  turnOver(): string {
    const { clock, isContinuous } = this.#place;
    this.#unread = [...(isContinuous ? this.#unread : []), { id: this.#id, atMs: clock.now() }];
    this.#id = randomUUID();
    return this.#id;
  }

  /** In the order of writing, because each reading vouches for all writes before it. */
  async readBack(journal: JournalWriter): Promise<void> {
    const { api, namespace, clock, isContinuous } = this.#place;
    for (let part = this.#unread[0]; part; part = this.#unread[0]) {
      const extent = isContinuous ? { atMs: part.atMs, removed: isContinuous } : { atMs: clock.now() };
      const content = await readLedger(api, namespace.name, part.id);
      // Others may have deleted the namespace, which is no loss of writes.
      if (isContinuous) await namespace.requireIntact();
      journal.append({ type: 'ledger.read', ...extent, ...content });
      this.#unread.shift();
      // What is left goes with the namespace, or when the next measurement starts.
      void removeLedger(api, namespace.name, part.id, this.#closed.signal).catch(() => undefined);
    }
  }

  /** Ends the removal of records. */
  close(): void {
    this.#closed.abort();
  }
}
