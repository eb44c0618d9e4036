// Stops a scenario when a condition of --abort-when is met.
import type { JournalWriter } from '../record/events.ts';
import type { LiveState } from '../record/live-state.ts';
import type { RunClock } from '../util/clock.ts';
import { HoldfastError } from '../util/errors.ts';
import { type AbortCondition, metCondition, parseAbortCondition, unmeasured } from './safety/abort-when.ts';

const INTERVAL_MS = 50;

export interface AbortMonitorOptions {
  readonly live: LiveState;
  readonly recorder: JournalWriter;
  readonly clock: RunClock;
  /** Aborts the watch's own signal too. */
  readonly signal: AbortSignal;
  /** As in --abort-when. */
  readonly conditions: readonly string[];
}

export class AbortMonitor {
  readonly #options: AbortMonitorOptions;
  readonly #conditions: readonly AbortCondition[];
  readonly #controller = new AbortController();
  #timer: NodeJS.Timeout | undefined;

  constructor(options: AbortMonitorOptions) {
    this.#options = options;
    this.#conditions = options.conditions.map(parseAbortCondition);
  }

  /** Aborted when a condition is met; the reason names it. */
  get signal(): AbortSignal {
    return this.#controller.signal;
  }

  /**
   * Checks the conditions until `close`. Call it once the probes run.
   * @throws HoldfastError when no probe measures a condition
   */
  start(): void {
    const { live, signal } = this.#options;
    const missing = unmeasured(this.#conditions, live);
    if (missing.length > 0) {
      const list = missing.map((text) => `"${text}"`).join(', ');
      throw new HoldfastError(`--abort-when ${list}: no probe of this scenario measures this`);
    }
    if (signal.aborted) this.#followParent();
    signal.addEventListener('abort', this.#followParent);
    this.#timer = setInterval(() => this.#check(), INTERVAL_MS);
  }

  /** Idempotent. */
  close(): void {
    clearInterval(this.#timer);
    this.#options.signal.removeEventListener('abort', this.#followParent);
  }

  readonly #followParent = (): void => this.#controller.abort(this.#options.signal.reason);

  #check(): void {
    const { live, recorder, clock } = this.#options;
    const atMs = clock.now();
    const met = metCondition(this.#conditions, live, atMs);
    if (!met) return;
    this.close();
    recorder.append({ type: 'safety.abort', atMs, ...met });
    this.#controller.abort(new HoldfastError(`stopped by --abort-when "${met.condition}": ${met.detail}`));
  }
}
