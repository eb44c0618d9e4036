// Tracks when each ledger record was written, acknowledged and delivered. The ledger's writer and watch share this state.

/** How long records are kept; they are needed for a few seconds only. */
const MEMORY_NS = 60_000_000_000n;

interface Page {
  readonly record: number;
  readonly beganNs: bigint;
  acknowledgedNs?: bigint;
  deliveredNs?: bigint;
}

export class LedgerBook {
  /** The recent records, in order and with consecutive numbers. */
  readonly #pages: Page[] = [];
  #last = 0;

  /**
   * Registers the start of a write.
   * @returns the record number; numbers start at 1 and have no gaps
   */
  begin(atNs: bigint): number {
    const oldest = this.#pages[0];
    if (oldest && atNs - oldest.beganNs > MEMORY_NS) this.#pages.shift();
    this.#last += 1;
    this.#pages.push({ record: this.#last, beganNs: atNs });
    return this.#last;
  }

  acknowledge(record: number, atNs: bigint): void {
    const page = this.#page(record);
    if (page) page.acknowledgedNs = atNs;
  }

  /**
   * Marks a record as delivered by the watch.
   * @returns when its write started, or undefined for an unknown or already delivered record
   */
  deliver(record: number, atNs: bigint): bigint | undefined {
    const page = this.#page(record);
    if (!page || page.deliveredNs !== undefined) return undefined;
    page.deliveredNs = atNs;
    return page.beganNs;
  }

  /** Returns the records whose write started at or after this time. */
  since(atNs: bigint): readonly Page[] {
    return this.#pages.slice(this.#pages.findLastIndex(({ beganNs }) => beganNs < atNs) + 1);
  }

  /** Returns the number of an undelivered record that was acknowledged in [fromNs, toNs), if there is such a record. */
  overdue(fromNs: bigint, toNs: bigint): number | undefined {
    return this.#pages.find(
      ({ acknowledgedNs, deliveredNs }) =>
        deliveredNs === undefined &&
        acknowledgedNs !== undefined &&
        acknowledgedNs >= fromNs &&
        acknowledgedNs < toNs,
    )?.record;
  }

  #page(record: number): Page | undefined {
    return this.#pages[record - (this.#pages[0]?.record ?? 0)];
  }
}
