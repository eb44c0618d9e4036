// Reads the samples of one probe pod from its log. The pod keeps sampling while its log is unreachable, and no sample is lost until the
// kubelet rotates the log.
import type { KubeApi } from '../../kube/client.ts';
import {
  initialClockOffset,
  type ClockOffset,
  refineClockOffset,
  timestampUncertaintyMs,
} from '../../record/clock-offset.ts';
import type { JournalEvent, JournalWriter, ProbeDefinition, Sample } from '../../record/events.ts';
import type { RunClock, RunTimestamp } from '../../util/clock.ts';
import { asError, HoldfastError } from '../../util/errors.ts';
import { type PodLogBatch, parseLogBatches } from '../prober/pod-batches.ts';

/** A probe pod writes its samples in four batches per second. */
const BATCHES_PER_S = 4;
/** This limit is higher than the number of lines that a pod log can have. */
const MAX_LOG_LINES = 1_000_000;
/** The longest time that a container runtime normally takes to write a line to the log. */
const MAX_LOG_WRITE_DELAY_NS = 50_000_000n;

/** One read of the log: when the request was sent and answered on holdfast's clock, and the newest batch in the answer. */
interface PodLogReading {
  readonly askedNs: bigint;
  readonly heardNs: bigint;
  readonly newest: PodLogBatch;
}

export interface PodLogOptions {
  readonly api: KubeApi;
  /** The API path of the pod. */
  readonly path: string;
  readonly node: string;
  readonly definitions: readonly ProbeDefinition[];
  readonly journal: JournalWriter;
  readonly clock: RunClock;
  /** Samples before this time are not recorded. */
  readonly fromMs: number;
}

export class PodLog {
  /** The error of the last attempt to read the log, or undefined if that attempt succeeded. */
  problem: string | undefined;
  readonly #options: PodLogOptions;
  /** The newest batch that has been read. */
  #last: PodLogBatch | undefined;
  #reading: PodLogReading | undefined;
  #readMs = -Infinity;
  #offset: ClockOffset | undefined;
  /** Batches that were read before the node's clock offset was known, and are not yet recorded. */
  #waiting: PodLogBatch[] = [];
  /** The names of the series that have succeeded since the container started. */
  readonly #succeededSeries = new Set<string>();
  /** The series that have never succeeded, each with its last failure. */
  readonly #failingSeries = new Map<string, string>();

  constructor(options: PodLogOptions) {
    this.#options = options;
  }

  get node(): string {
    return this.#options.node;
  }

  /** The time up to which the pod's samples are in the journal, or -Infinity if none are. */
  get readUntilMs(): number {
    if (!this.#last || !this.#offset) return -Infinity;
    return this.#stamp(this.#last.t, this.#offset).atMs;
  }

  /** Reads the log and records the new samples. This method never rejects; it sets `problem` instead. */
  async read(): Promise<void> {
    try {
      await this.#read();
      this.problem = undefined;
    } catch (thrown) {
      this.problem = asError(thrown).message;
    }
  }

  /**
   * Records that the pod's probes have stopped.
   * @param reason why they stopped; undefined if holdfast stopped them
   */
  end(atMs: number, reason?: string): void {
    const { journal, node: from } = this.#options;
    const why = { ordered: reason === undefined, reason: reason ?? 'stopped by the harness' };
    if (this.#succeededSeries.size > 0) journal.append({ type: 'probes.stopped', atMs, from, ...why });
    this.#succeededSeries.clear();
    if (reason !== undefined) return;
    for (const [name, failure] of this.#failingSeries)
      journal.append({ type: 'note', atMs, text: `not measured: ${name}: ${failure}` });
  }

  async #read(): Promise<void> {
    const askedNs = process.hrtime.bigint();
    const found = await this.#fetch('');
    const heardNs = process.hrtime.bigint();
    const newest = found.at(-1);
    if (!newest) return;
    if (this.#last && this.#last.life !== newest.life) await this.#readPreviousContainer(this.#last);
    const fresh = this.#unreadBatches(found);
    this.#noteGap(fresh[0]);
    this.#measureClock(fresh[0]);
    this.#reading = { askedNs, heardNs, newest };
    this.#recordBatches(fresh);
    this.#readMs = performance.now();
  }

  /** Reads the remaining samples of the previous container after a restart. Its log exists only until the next restart. */
  async #readPreviousContainer(last: PodLogBatch): Promise<void> {
    const rest = await this.#fetch('previous=true&').catch(() => []);
    this.#recordBatches(this.#unreadBatches(rest.filter(({ life }) => life === last.life)));
    this.end(this.readUntilMs, 'its container ended');
    // The node may have rebooted, which resets its monotonic clock.
    [this.#last, this.#reading, this.#offset, this.#waiting] = [undefined, undefined, undefined, []];
  }

  /** Fetches the tail of the log, and asks for more lines until the tail includes all unread batches. */
  async #fetch(query: string): Promise<readonly PodLogBatch[]> {
    const { api, path } = this.#options;
    const sinceS = Math.min(3_600, (performance.now() - this.#readMs) / 1_000);
    for (let lines = Math.ceil(sinceS * BATCHES_PER_S) + 10; ; lines *= 8) {
      const { status, body } = await api.request('GET', `${path}/log?${query}tailLines=${lines}`);
      if (status !== 200) throw new HoldfastError(`HTTP ${status} ${body.slice(0, 200)}`);
      const found = parseLogBatches(body);
      const hasAll = found[0]?.number === 1 || found.some((one) => this.#isKnown(one));
      if (hasAll || found.length < lines / 2 || lines > MAX_LOG_LINES) return found;
    }
  }

  /**
   * Adds a note to the journal if batches are missing. By default the kubelet rotates a log at 10 MiB, and the API does not serve the old
   * log.
   */
  #noteGap(next: PodLogBatch | undefined): void {
    if (!next || next.number <= (this.#last?.number ?? 0) + 1) return;
    const { journal, clock, node } = this.#options;
    const text = `some samples from ${node} are missing: the kubelet rotated the log of the pod before it was read`;
    journal.append({ type: 'note', atMs: clock.now(), text });
  }

  #isKnown({ life, number }: PodLogBatch): boolean {
    return life === this.#last?.life && number <= this.#last.number;
  }

  #unreadBatches(found: readonly PodLogBatch[]): readonly PodLogBatch[] {
    return found.filter((one) => !this.#isKnown(one));
  }

  /**
   * Narrows down the node's clock offset. The newest batch of the previous read was written before that read, and the next batch was
   * written after it.
   */
  #measureClock(next: PodLogBatch | undefined): void {
    const before = this.#reading;
    if (!before || next?.number !== before.newest.number + 1) return;
    const interval = {
      leastNs: BigInt(before.newest.t) - before.heardNs,
      mostNs: BigInt(next.t) + MAX_LOG_WRITE_DELAY_NS - before.askedNs,
      atNs: (before.askedNs + before.heardNs) / 2n,
    };
    this.#offset =
      (this.#offset && refineClockOffset(this.#offset, interval)) ?? initialClockOffset(interval);
  }

  #recordBatches(fresh: readonly PodLogBatch[]): void {
    this.#waiting.push(...fresh);
    const offset = this.#offset;
    if (offset) for (const batch of this.#waiting.splice(0)) this.#record(batch, offset);
    this.#last = fresh.at(-1) ?? this.#last;
  }

  #stamp(t: string, offset: ClockOffset): Required<RunTimestamp> {
    const axisNs = BigInt(t) - offset.offsetNs;
    return {
      atMs: this.#options.clock.fromMonotonicNs(axisNs),
      uncertaintyMs: timestampUncertaintyMs(offset, axisNs),
    };
  }

  #record({ lines }: PodLogBatch, offset: ClockOffset): void {
    const { journal, node: from, fromMs } = this.#options;
    for (const { t, type, ...seen } of lines) {
      const stamp = this.#stamp(t, offset);
      const event = { type, ...stamp, ...(type === 'noise' && { from }), ...seen } as JournalEvent;
      const counts = event.type === 'sample' ? this.#hasWorked(event) : this.#succeededSeries.size > 0;
      if (stamp.atMs >= fromMs && counts) journal.append(event);
    }
  }

  /**
   * Returns whether the sample's series has ever succeeded, and records the start of the series at its first success. Earlier failures only
   * show that the pod is starting, or that the cluster lacks the probed feature.
   */
  #hasWorked({ probe, ok, atMs, failure = 'other', detail = failure }: Sample): boolean {
    if (this.#succeededSeries.has(probe)) return true;
    if (!ok) {
      this.#failingSeries.set(probe, detail);
      return false;
    }
    const { journal, definitions, fromMs } = this.#options;
    const probes = definitions.filter(({ name }) => name === probe);
    journal.append({ type: 'probes.started', atMs: Math.max(atMs, fromMs), probes });
    this.#succeededSeries.add(probe);
    this.#failingSeries.delete(probe);
    return true;
  }
}
