// Keeps a watch open, as controllers do. Unlike the watch on the ledger, this probe needs no writes.
import { setTimeout as sleep } from 'node:timers/promises';
import { formatVerdictTime } from '../../../util/text.ts';
import type { ProbeReading, SeriesProgram, SeriesProgramInputs } from '../series.ts';
import { remainingTimeoutMs, msSince } from '../transport/exchange.ts';
import { H2Session } from '../transport/h2-session.ts';

/** The minimum time between the starts of two attempts to open the watch. A slow pace makes the time longer. */
const MIN_REOPEN_INTERVAL_MS = 100;

interface WatchConnection {
  readonly session: H2Session;
  /** Resolves when the server has accepted the watch. */
  readonly opened: Promise<void>;
  /** Set when the connection has not answered in time. All samples that wait on it then fail. */
  isSilent: boolean;
  isOver: boolean;
}

/**
 * A sample succeeds if, within its timeout, the watch is open and its connection answers a PING (RFC 9113 section 6.7). Servers end
 * watches every few minutes, and clients open them again immediately, so that is no failure. An apiserver that keeps its watches open
 * without delivering events is not noticed here: it has lost etcd, and the series that read from there fail.
 */
export class OpenWatchProgram implements SeriesProgram {
  readonly #setting: SeriesProgramInputs;
  #watch: WatchConnection | undefined;
  #attemptNs = 0n;
  #lastEnd: { readonly reason: string; readonly status?: number | undefined } = { reason: 'not opened yet' };

  constructor(setting: SeriesProgramInputs) {
    this.#setting = setting;
  }

  async take({ startNs }: { readonly startNs: bigint }): Promise<ProbeReading> {
    const { timeoutMs } = this.#setting.definition;
    const late = sleep(remainingTimeoutMs(startNs, timeoutMs), 'late' as const);
    for (;;) {
      const watch = this.#current();
      const { session, opened } = watch;
      const answered = opened.then(() => session.answered()).then(() => 'answered' as const);
      const outcome = await Promise.race([answered, session.ended.then(() => 'ended' as const), late]);
      if (outcome === 'answered') return { durationMs: msSince(startNs) };
      if (outcome === 'late' && !watch.isOver) {
        watch.isSilent = true;
        session.end(`no answer after ${formatVerdictTime(timeoutMs)}`);
      }
      if (outcome === 'late' || watch.isSilent) {
        const { reason, status } = this.#lastEnd;
        const detail = `the watch is not open: ${reason}`;
        return {
          durationMs: msSince(startNs),
          failure: watch.isSilent ? 'timeout' : 'other',
          detail,
          ...(status !== undefined && { failure: 'status', status }),
        };
      }
      await Promise.race([sleep(MIN_REOPEN_INTERVAL_MS), late]);
    }
  }

  stop(): void {
    this.#watch?.session.end('the probe was stopped');
  }

  /** Returns the current watch, or opens a new watch if it has ended and the retry interval has passed. */
  #current(): WatchConnection {
    const last = this.#watch;
    const apartMs = Math.max(MIN_REOPEN_INTERVAL_MS, this.#setting.definition.intervalMs);
    if (last && (!last.isOver || msSince(this.#attemptNs) < apartMs)) return last;
    const { definition, tls } = this.#setting;
    const { origin, pathname } = new URL(definition.url);
    const { serverName, timeoutMs } = definition;
    this.#attemptNs = process.hrtime.bigint();
    const limits = { connectTimeoutMs: timeoutMs, pingIntervalMs: timeoutMs, pingTimeoutMs: timeoutMs };
    const session = new H2Session({ url: origin, tls, serverName, ...limits });
    const opened = new Promise<void>((resolve) =>
      // resourceVersion=0 is needed, because without it newer apiservers rely on a feature that etcd 3.4 lacks.
      session.watch(`${pathname}?watch=1&resourceVersion=0`, () => undefined, resolve),
    );
    const watch: WatchConnection = { session, opened, isSilent: false, isOver: false };
    void session.ended.then((reason) => {
      watch.isOver = true;
      this.#lastEnd = { reason, status: session.endStatus };
    });
    this.#watch = watch;
    return watch;
  }
}
