// Watches the ledger to measure whether a new change reaches a watching client.
import { LEDGER_ID_LABEL, LEDGER_RECORD_LABEL } from '../../probes/protocol.ts';
import type { ProbeReading, SeriesProgram, SeriesProgramInputs } from '../series.ts';
import { msBetween, msSince } from '../transport/exchange.ts';
import type { AnsweringHostLookup } from '../transport/tls-material.ts';
import type { WatchEvent } from '../watch-lines.ts';
import type { LedgerRecordTracker } from './ledger-tracker.ts';
import { followWatch } from './watch-stream.ts';
import { formatVerdictTime } from '../../../util/text.ts';

/** The minimum time between the starts of two attempts to open the watch. A slow pace makes the time longer. */
const MIN_REOPEN_INTERVAL_MS = 100;

interface WaitingWatchSample {
  readonly startNs: bigint;
  readonly resolve: (reading: ProbeReading | undefined) => void;
  readonly timer: NodeJS.Timeout;
}

/**
 * A sample succeeds if, within its timeout, the watch delivers a record whose write started after the sample. This is what a
 * client sees that constantly makes changes and waits for them, so it fails both when writes fail and when events do not
 * arrive. Older records do not count, because they say nothing about a new change. The duration includes the wait for the next
 * write, so the time from the start of that write to its delivery is reported separately (first byte). Without any write within
 * the timeout, there is no sample.
 *
 * The watch is a GET on its own HTTP/1.1 connection, so that no other traffic keeps a dead connection alive. It is reopened
 * from the last known version when it ends, or when an acknowledged record is overdue by a full timeout: TCP alone does not
 * notice a lost peer, and the watch would miss events for minutes.
 */
export class LedgerWatch implements SeriesProgram {
  readonly #setting: SeriesProgramInputs;
  readonly #tracker: LedgerRecordTracker;
  /** The watch path selects the records of every ledger id, because each mark starts a new ledger. */
  readonly #path: string;
  readonly #waiting = new Set<WaitingWatchSample>();
  /** Ends the running watch. */
  #stream: AbortController | undefined;
  #openedNs: bigint | undefined;
  #version: string | undefined;
  #answerer: AnsweringHostLookup | undefined;
  #closedSinceNs = process.hrtime.bigint();
  #attempts = 0;
  #lastFailure: string | undefined;
  #attemptNs = 0n;
  #reopenTimer: NodeJS.Timeout | undefined;
  #stopped = false;

  constructor(setting: SeriesProgramInputs, tracker: LedgerRecordTracker) {
    this.#setting = setting;
    this.#tracker = tracker;
    this.#path = `${new URL(setting.definition.url).pathname}?watch=1&labelSelector=${LEDGER_ID_LABEL}`;
  }

  /** Resolves when the first attempt has succeeded or failed. */
  warmUp(): Promise<unknown> {
    return this.#open();
  }

  take({ startNs }: { readonly startNs: bigint }): Promise<ProbeReading | undefined> {
    this.#closeIfSilent(startNs);
    const { timeoutMs } = this.#setting.definition;
    return new Promise((resolve) => {
      const timer = setTimeout(() => this.#giveUp(waiting), Math.max(1, timeoutMs - msSince(startNs)));
      const waiting = { startNs, resolve, timer };
      this.#waiting.add(waiting);
    });
  }

  /** Drops the samples that have not seen a write yet, because no more writes will follow. */
  finish(): void {
    for (const waiting of this.#waiting) {
      if (this.#tracker.since(waiting.startNs).length === 0) this.#settle(waiting, undefined);
    }
  }

  stop(): void {
    this.#stopped = true;
    clearTimeout(this.#reopenTimer);
    this.#close('the probe was stopped');
  }

  #settle(waiting: WaitingWatchSample, reading: ProbeReading | undefined): void {
    clearTimeout(waiting.timer);
    this.#waiting.delete(waiting);
    waiting.resolve(reading);
  }

  #giveUp(waiting: WaitingWatchSample): void {
    const startedWrites = this.#tracker.since(waiting.startNs);
    if (startedWrites.length === 0) {
      this.#settle(waiting, undefined);
      return;
    }
    const acknowledged = startedWrites.find(({ acknowledgedNs }) => acknowledgedNs !== undefined);
    const what = acknowledged
      ? `record ${acknowledged.record} was acknowledged but not delivered`
      : `none of ${startedWrites.length} writes was acknowledged`;
    const failure = this.#lastFailure === undefined ? '' : ` (${this.#lastFailure})`;
    const state = this.#openedNs === undefined ? `; the watch is not open${failure}` : '';
    const durationMs = msSince(waiting.startNs);
    this.#settle(waiting, { durationMs, failure: 'timeout', detail: `${what}${state}` });
  }

  /** Resolves when the watch has opened or failed. */
  #open(): Promise<void> {
    const { definition, tls } = this.#setting;
    this.#attempts += 1;
    this.#attemptNs = process.hrtime.bigint();
    const version = this.#version === undefined ? '' : `&resourceVersion=${this.#version}`;
    const stream = new AbortController();
    this.#stream = stream;
    return new Promise((resolve) => {
      void followWatch({
        definition,
        tls,
        path: `${this.#path}${version}`,
        signal: stream.signal,
        onOpened: (answerer) => {
          this.#onOpened(answerer);
          resolve();
        },
        onEvent: (event) => this.#onEvent(event),
      }).then(({ reason, retryAfterMs }) => {
        if (this.#stream === stream) this.#close(reason, retryAfterMs);
        resolve();
      });
    });
  }

  #onOpened(answerer: AnsweringHostLookup | undefined): void {
    const gapMs = Math.round(msSince(this.#closedSinceNs));
    const failure = this.#lastFailure === undefined ? '' : `, last error: ${this.#lastFailure}`;
    const detail = `after a gap of ${formatVerdictTime(gapMs)}; attempts: ${this.#attempts}${failure}`;
    this.#openedNs = process.hrtime.bigint();
    this.#answerer = answerer;
    this.#attempts = 0;
    this.#lastFailure = undefined;
    this.#emitWatchEvent('opened', detail);
  }

  #onEvent({ type, object }: WatchEvent): void {
    const nowNs = process.hrtime.bigint();
    if (type === 'ERROR') {
      // The resource version has expired. Without a version, the next watch starts with all existing records.
      if (object.code === 410) this.#version = undefined;
      this.#close(`ERROR ${object.code ?? ''} ${object.message ?? ''}`.trim());
      return;
    }
    this.#version = object.metadata.resourceVersion ?? this.#version;
    const record = Number(object.metadata.labels?.[LEDGER_RECORD_LABEL]);
    const beganNs = type === 'ADDED' ? this.#tracker.deliver(record, nowNs) : undefined;
    if (beganNs === undefined) return;
    for (const waiting of this.#waiting) {
      if (waiting.startNs > beganNs) continue;
      const durationMs = msBetween(waiting.startNs, nowNs);
      const firstByteMs = msBetween(beganNs, nowNs);
      this.#settle(waiting, { durationMs, firstByteMs, answeredBy: this.#answerer?.() });
    }
  }

  #closeIfSilent(nowNs: bigint): void {
    if (this.#openedNs === undefined) return;
    const { timeoutMs } = this.#setting.definition;
    const record = this.#tracker.overdue(this.#openedNs, nowNs - BigInt(Math.round(timeoutMs * 1e6)));
    if (record !== undefined) {
      this.#close(`silent: record ${record} was acknowledged more than ${formatVerdictTime(timeoutMs)} ago`);
    }
  }

  /** Closes the stream and schedules the next attempt. */
  #close(reason: string, retryAfterMs = 0): void {
    const stream = this.#stream;
    this.#stream = undefined;
    stream?.abort();
    if (this.#openedNs === undefined) this.#lastFailure = reason;
    else {
      this.#openedNs = undefined;
      this.#closedSinceNs = process.hrtime.bigint();
      this.#emitWatchEvent('closed', reason);
    }
    if (this.#stopped) return;
    const { intervalMs, timeoutMs } = this.#setting.definition;
    const apartMs = Math.max(MIN_REOPEN_INTERVAL_MS, Math.min(intervalMs, timeoutMs / 4));
    const waitMs = Math.max(retryAfterMs, apartMs - msSince(this.#attemptNs));
    clearTimeout(this.#reopenTimer);
    this.#reopenTimer = setTimeout(() => void this.#open(), waitMs);
  }

  #emitWatchEvent(change: 'opened' | 'closed', detail: string): void {
    const { definition, say } = this.#setting;
    const answeredBy = this.#answerer?.();
    say({
      type: 'watch',
      probe: definition.name,
      change,
      detail,
      ...(answeredBy !== undefined && { answeredBy }),
    });
  }
}
