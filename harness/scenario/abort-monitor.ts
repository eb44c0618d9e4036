// Stops a scenario when a condition of --abort-when is met.
import type { JournalWriter } from '../record/events.ts';
import type { LiveState } from '../record/live-state.ts';
import type { RunClock } from '../util/clock.ts';
import { HoldfastError } from '../util/errors.ts';
import {
  type AbortCondition,
  firstMetAbortCondition,
  parseAbortCondition,
  unmeasuredAbortConditions,
} from './safety/abort-when.ts';

const ABORT_CHECK_INTERVAL_MS = 50;

export interface AbortMonitorOptions {
  readonly live: LiveState;
  readonly recorder: JournalWriter;
  readonly clock: RunClock;
  /** The scenario's signal. When it is aborted, the monitor's own signal is aborted too. */
  readonly signal: AbortSignal;
  /** The conditions, in the syntax of --abort-when. */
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

  /** This signal is aborted when a condition is met, with a reason that names the condition. */
  get signal(): AbortSignal {
    return this.#controller.signal;
  }

  /**
   * Checks the conditions periodically until `close` is called. Call it after the probes have started.
   * @throws HoldfastError if no probe measures one of the conditions
   */
  start(): void {
    const { live, signal } = this.#options;
    const missing = unmeasuredAbortConditions(this.#conditions, live);
    if (missing.length > 0) {
      const list = missing.map((text) => `"${text}"`).join(', ');
      throw new HoldfastError(`--abort-when ${list}: no probe of this scenario measures this`);
    }
    if (signal.aborted) this.#followParent();
    signal.addEventListener('abort', this.#followParent);
    if (this.#conditions.length > 0) this.#timer = setInterval(() => this.#check(), ABORT_CHECK_INTERVAL_MS);
  }

  /** Stops the checks. A second call does nothing. */
  close(): void {
    clearInterval(this.#timer);
    this.#options.signal.removeEventListener('abort', this.#followParent);
  }

  readonly #followParent = (): void => this.#controller.abort(this.#options.signal.reason);

  #check(): void {
    const { live, recorder, clock } = this.#options;
    const atMs = clock.now();
    const met = firstMetAbortCondition(this.#conditions, live, atMs);
    if (!met) return;
    this.close();
    recorder.append({ type: 'safety.abort', atMs, ...met });
    this.#controller.abort(new HoldfastError(`stopped by --abort-when "${met.condition}": ${met.detail}`));
  }
}
