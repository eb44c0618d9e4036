// The last samples of one running series, which show whether its latest outage is over.
import type { ProbeDefinition, Sample } from './events.ts';
import { canStillGrow, type FailureGroup, groupIntoOutages, RECENT_FAILURES_MS } from './failure-groups.ts';

/** Covers the recent failures of an outage and the pause that ends it. */
const KEPT_MS = 2 * RECENT_FAILURES_MS;

export class RecentSamples {
  readonly #definition: ProbeDefinition;
  readonly #samples: { readonly atMs: number; readonly ok: boolean }[] = [];

  constructor(definition: ProbeDefinition) {
    this.#definition = definition;
  }

  add({ atMs, durationMs, firstByteMs = durationMs }: Sample, ok: boolean): void {
    const { slowMs = Infinity } = this.#definition;
    // In a series that measures latency, the judge counts slow answers as failures, and ignores failed requests.
    if (!ok && slowMs !== Infinity) return;
    // Timeouts are written late, so samples arrive out of order.
    const index = this.#samples.findLastIndex((one) => one.atMs <= atMs) + 1;
    this.#samples.splice(index, 0, { atMs, ok: ok && firstByteMs <= slowMs });
    while ((this.#samples[0]?.atMs ?? Infinity) < atMs - KEPT_MS) this.#samples.shift();
  }

  /** Whether the newest request succeeded, but too few have succeeded to end the outage before it. */
  get isRecovering(): boolean {
    const last = this.#samples.at(-1);
    if (!last) return false;
    if (!last.ok) return this.#definition.slowMs !== undefined;
    const outages: FailureGroup[] = [];
    let failed: FailureGroup | undefined;
    for (const { atMs, ok } of this.#samples) {
      if (ok && failed) outages.push({ ...failed, endMs: atMs });
      failed = ok ? undefined : { startMs: failed?.startMs ?? atMs, failures: (failed?.failures ?? 0) + 1 };
    }
    // Without the injections and healings, the pause that ends an outage is at least as long as the judge needs.
    return groupIntoOutages(outages, this.#definition, []).some((group) =>
      canStillGrow(group, this.#settledMs(), this.#definition),
    );
  }

  /** Returns the start of the last request before one whose result is missing, and may still be a timeout. */
  #settledMs(): number {
    const { intervalMs, timeoutMs } = this.#definition;
    const newestMs = this.#samples.at(-1)?.atMs ?? -Infinity;
    const beforeGap = this.#samples.find(({ atMs }, index) => {
      const nextMs = this.#samples[index + 1]?.atMs ?? atMs;
      return nextMs - atMs > 1.5 * intervalMs && nextMs > newestMs - timeoutMs;
    });
    return beforeGap?.atMs ?? newestMs;
  }
}
