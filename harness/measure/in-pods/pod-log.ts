// Reads the samples of one probe pod from its log. The pod does not notice when it cannot be read, and nothing is lost until the
// kubelet rotates the log.
import type { Api } from '../../kube/client.ts';
import { begun, type ClockOffset, followed, uncertaintyAt } from '../../record/clock-offset.ts';
import type { JournalEvent, JournalWriter, ProbeDefinition, Sample } from '../../record/events.ts';
import type { RunClock, Stamp } from '../../util/clock.ts';
import { asError, HoldfastError } from '../../util/errors.ts';
import { type Batch, readBatches } from '../prober/pod-batches.ts';

/** A pod writes four batches a second. */
const BATCHES_PER_S = 4;
/** More than a log has. */
const LINES_MAX = 1_000_000;
/** The longest time that a container runtime normally takes to write a line to the log. */
const LOG_DELAY_NS = 50_000_000n;

/** What was the newest batch of the log at some moment between two readings of holdfast's clock. */
interface Reading {
  readonly askedNs: bigint;
  readonly heardNs: bigint;
  readonly newest: Batch;
}

export interface PodLogOptions {
  readonly api: Api;
  /** Of the pod in the API. */
  readonly path: string;
  readonly node: string;
  readonly definitions: readonly ProbeDefinition[];
  readonly journal: JournalWriter;
  readonly clock: RunClock;
  /** Earlier samples do not count. */
  readonly fromMs: number;
}

export class PodLog {
  /** Why it could not be read the last time. */
  problem: string | undefined;
  readonly #options: PodLogOptions;
  /** Of the newest batch that was read. */
  #last: Batch | undefined;
  #reading: Reading | undefined;
  #readMs = -Infinity;
  #offset: ClockOffset | undefined;
  /** Read before the clock of the node was known. */
  #waiting: Batch[] = [];
  /** Series that have succeeded since the container started. */
  readonly #working = new Set<string>();
  /** The others, with their last failure. */
  readonly #broken = new Map<string, string>();

  constructor(options: PodLogOptions) {
    this.#options = options;
  }

  get node(): string {
    return this.#options.node;
  }

  /** Until when its samples are in the journal; -Infinity if there are none. */
  get readUntilMs(): number {
    if (!this.#last || !this.#offset) return -Infinity;
    return this.#stamp(this.#last.t, this.#offset).atMs;
  }

  /** Records what is new. Never rejects. */
  async read(): Promise<void> {
    try {
      await this.#read();
      this.problem = undefined;
    } catch (thrown) {
      this.problem = asError(thrown).message;
    }
  }

  /** Nothing more will be read. */
  end(atMs: number, reason?: string): void {
    const { journal, node: from } = this.#options;
    const why = { ordered: reason === undefined, reason: reason ?? 'stopped by the harness' };
    if (this.#working.size > 0) journal.append({ type: 'probes.stopped', atMs, from, ...why });
    this.#working.clear();
    if (reason !== undefined) return;
    for (const [name, failure] of this.#broken)
      journal.append({ type: 'note', atMs, text: `not measured: ${name}: ${failure}` });
  }

  async #read(): Promise<void> {
    const askedNs = process.hrtime.bigint();
    const found = await this.#fetch('');
    const heardNs = process.hrtime.bigint();
    const newest = found.at(-1);
    if (!newest) return;
    if (this.#last && this.#last.life !== newest.life) await this.#finishLife(this.#last);
    const fresh = this.#newIn(found);
    this.#noteGap(fresh[0]);
    this.#measureClock(fresh[0]);
    this.#reading = { askedNs, heardNs, newest };
    this.#take(fresh);
    this.#readMs = performance.now();
  }

  /** The container has started again. The log of the former one exists until it starts once more. */
  async #finishLife(last: Batch): Promise<void> {
    const rest = await this.#fetch('previous=true&').catch(() => []);
    this.#take(this.#newIn(rest.filter(({ life }) => life === last.life)));
    this.end(this.readUntilMs, 'its container ended');
    // The node may have booted, which starts its clock again.
    [this.#last, this.#reading, this.#offset, this.#waiting] = [undefined, undefined, undefined, []];
  }

  /** The end of the log, with all that is new. */
  async #fetch(query: string): Promise<readonly Batch[]> {
    const { api, path } = this.#options;
    const sinceS = Math.min(3_600, (performance.now() - this.#readMs) / 1_000);
    for (let lines = Math.ceil(sinceS * BATCHES_PER_S) + 10; ; lines *= 8) {
      const { status, body } = await api.request('GET', `${path}/log?${query}tailLines=${lines}`);
      if (status !== 200) throw new HoldfastError(`HTTP ${status} ${body.slice(0, 200)}`);
      const found = readBatches(body);
      const hasAll = found[0]?.number === 1 || found.some((one) => this.#isKnown(one));
      if (hasAll || found.length < lines / 2 || lines > LINES_MAX) return found;
    }
  }

  /** The kubelet starts a new log when it has 10 MiB, by default, and the former one cannot be read. */
  #noteGap(next: Batch | undefined): void {
    if (!next || next.number <= (this.#last?.number ?? 0) + 1) return;
    const { journal, clock, node } = this.#options;
    const text = `some samples from ${node} are missing: the kubelet rotated the log of the pod before it was read`;
    journal.append({ type: 'note', atMs: clock.now(), text });
  }

  #isKnown({ life, number }: Batch): boolean {
    return life === this.#last?.life && number <= this.#last.number;
  }

  #newIn(found: readonly Batch[]): readonly Batch[] {
    return found.filter((one) => !this.#isKnown(one));
  }

  /** The newest batch was written before the log was read, and the next one, which was not there yet, afterwards. */
  #measureClock(next: Batch | undefined): void {
    const before = this.#reading;
    if (!before || next?.number !== before.newest.number + 1) return;
    const interval = {
      leastNs: BigInt(before.newest.t) - before.heardNs,
      mostNs: BigInt(next.t) + LOG_DELAY_NS - before.askedNs,
      atNs: (before.askedNs + before.heardNs) / 2n,
    };
    this.#offset = (this.#offset && followed(this.#offset, interval)) ?? begun(interval);
  }

  #take(fresh: readonly Batch[]): void {
    this.#waiting.push(...fresh);
    const offset = this.#offset;
    if (offset) for (const batch of this.#waiting.splice(0)) this.#record(batch, offset);
    this.#last = fresh.at(-1) ?? this.#last;
  }

  #stamp(t: string, offset: ClockOffset): Required<Stamp> {
    const axisNs = BigInt(t) - offset.offsetNs;
    return {
      atMs: this.#options.clock.fromMonotonicNs(axisNs),
      uncertaintyMs: uncertaintyAt(offset, axisNs),
    };
  }

  #record({ lines }: Batch, offset: ClockOffset): void {
    const { journal, node: from, fromMs } = this.#options;
    for (const { t, type, ...seen } of lines) {
      const stamp = this.#stamp(t, offset);
      const event = { type, ...stamp, ...(type === 'noise' && { from }), ...seen } as JournalEvent;
      const counts = event.type === 'sample' ? this.#hasWorked(event) : this.#working.size > 0;
      if (stamp.atMs >= fromMs && counts) journal.append(event);
    }
  }

  /** Before its first success, a series only shows how a pod starts, or what the cluster does not have. */
  #hasWorked({ probe, ok, atMs, failure = 'other', detail = failure }: Sample): boolean {
    if (this.#working.has(probe)) return true;
    if (!ok) {
      this.#broken.set(probe, detail);
      return false;
    }
    const { journal, definitions, fromMs } = this.#options;
    const probes = definitions.filter(({ name }) => name === probe);
    journal.append({ type: 'probes.started', atMs: Math.max(atMs, fromMs), probes });
    this.#working.add(probe);
    this.#broken.delete(probe);
    return true;
  }
}
