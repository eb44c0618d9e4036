// The ledger of a measurement's writes. It is divided into parts, and each part is read back and removed while the next part is written.
import { randomUUID } from 'node:crypto';
import type { Testbed } from '../../hosts/provider.ts';
import type { KubeApi } from '../../kube/client.ts';
import type { ManagedNamespace } from '../../kube/namespace.ts';
import type { JournalWriter } from '../../record/events.ts';
import type { RunClock } from '../../util/clock.ts';
import type { ProberConfig } from '../probes/protocol.ts';
import { LEDGER_KEY_COUNT, readLedger, readLedgerFromEtcd, removeLedger } from '../workload/ledger.ts';

export interface LedgerOptions {
  readonly api: KubeApi;
  readonly namespace: ManagedNamespace;
  readonly clock: RunClock;
  /**
   * Set if all parts are judged together. A part that cannot be read now is then read with the next part. Otherwise, each part belongs to
   * one scenario.
   */
  readonly isContinuous?: true;
  /** The hosts whose etcd has the records. Without them, the list of an apiserver is trusted. */
  readonly etcd?: Testbed | undefined;
}

export class WriteLedger {
  readonly #options: LedgerOptions;
  #id: string = randomUUID();
  /** The completed parts that have not been read back, each with the time up to which it contains every acknowledged write. */
  #unread: { readonly id: string; readonly atMs: number }[] = [];
  readonly #closed = new AbortController();

  constructor(place: LedgerOptions) {
    this.#options = place;
  }

  /** The ledger settings for the prober. */
  get config(): NonNullable<ProberConfig['ledger']> {
    return { id: this.#id, keys: LEDGER_KEY_COUNT };
  }

  /**
   * Completes the current part of the ledger.
   * @returns the ID of the next part
   */
  startNextPart(): string {
    const { clock, isContinuous } = this.#options;
    this.#unread = [...(isContinuous ? this.#unread : []), { id: this.#id, atMs: clock.now() }];
    this.#id = randomUUID();
    return this.#id;
  }

  /**
   * Reads the completed parts into the journal. They are read in the order of writing, because each `ledger.read` event covers all writes
   * before it.
   */
  async readBack(journal: JournalWriter): Promise<void> {
    const { api, namespace, clock, isContinuous, etcd } = this.#options;
    for (let part = this.#unread[0]; part; part = this.#unread[0]) {
      const extent = isContinuous ? { atMs: part.atMs, removed: isContinuous } : { atMs: clock.now() };
      const listed = await readLedger(api, namespace.name, part.id);
      const content = etcd ? await readLedgerFromEtcd(etcd, namespace.name, part.id, listed) : listed;
      // If someone else has deleted the namespace, the missing records must not count as lost writes.
      if (isContinuous) await namespace.requireIntact();
      journal.append({ type: 'ledger.read', ...extent, ...content });
      this.#unread.shift();
      // Records that cannot be removed now are deleted with the namespace, or when the next measurement starts.
      void removeLedger(api, namespace.name, part.id, this.#closed.signal).catch(() => undefined);
    }
  }

  /** Cancels any removal of records that is still running. */
  close(): void {
    this.#closed.abort();
  }
}
