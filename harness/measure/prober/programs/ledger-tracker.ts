// Tracks when each ledger record was written, acknowledged and delivered. The ledger's writer and watch share this state.

/** How long records are kept; they are needed for a few seconds only. */
const RECORD_RETENTION_NS = 60_000_000_000n;

interface LedgerRecordTimes {
  readonly record: number;
  readonly beganNs: bigint;
  acknowledgedNs?: bigint;
  deliveredNs?: bigint;
}

export class LedgerRecordTracker {
  /** The recent records, in order and with consecutive numbers. */
  readonly #records: LedgerRecordTimes[] = [];
  #last = 0;

  /**
   * Registers the start of a write.
   * @returns the record number; numbers start at 1 and have no gaps
   */
  begin(atNs: bigint): number {
    const oldest = this.#records[0];
    if (oldest && atNs - oldest.beganNs > RECORD_RETENTION_NS) this.#records.shift();
    this.#last += 1;
    this.#records.push({ record: this.#last, beganNs: atNs });
    return this.#last;
  }

  acknowledge(record: number, atNs: bigint): void {
    const times = this.#timesOf(record);
    if (times) times.acknowledgedNs = atNs;
  }

  /**
   * Marks a record as delivered by the watch.
   * @returns when its write started, or undefined for an unknown or already delivered record
   */
  deliver(record: number, atNs: bigint): bigint | undefined {
    const times = this.#timesOf(record);
    if (!times || times.deliveredNs !== undefined) return undefined;
    times.deliveredNs = atNs;
    return times.beganNs;
  }

  /** Returns the records whose write started at or after this time. */
  since(atNs: bigint): readonly LedgerRecordTimes[] {
    return this.#records.slice(this.#records.findLastIndex(({ beganNs }) => beganNs < atNs) + 1);
  }

  /** Returns the number of an undelivered record that was acknowledged in [fromNs, toNs), if there is such a record. */
  overdue(fromNs: bigint, toNs: bigint): number | undefined {
    return this.#records.find(
      ({ acknowledgedNs, deliveredNs }) =>
        deliveredNs === undefined &&
        acknowledgedNs !== undefined &&
        acknowledgedNs >= fromNs &&
        acknowledgedNs < toNs,
    )?.record;
  }

  #timesOf(record: number): LedgerRecordTimes | undefined {
    return this.#records[record - (this.#records[0]?.record ?? 0)];
  }
}
