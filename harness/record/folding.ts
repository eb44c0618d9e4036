// Keeps the journal of a long watch small. Consecutive samples with the same result are folded into one sample, but outages are recorded in
// full.
import type { JournalEvent, JournalWriter, ProbeDefinition, ProberNoise, Sample } from './events.ts';
import { isApiserverDraining, isSlowSample } from './failures.ts';
import { type HeartbeatEvent, isLateHeartbeat } from './heartbeats.ts';
import type { FoldedSamples } from './observations.ts';

/** One folded sample covers at most this share of the measurement so far, which is less than the report's chart can show. */
const MAX_FOLD_SHARE_OF_ELAPSED = 1 / 600;
/** Folding starts only when a folded sample may cover this much time, so the first five minutes are recorded in full. */
const MIN_FOLD_SPAN_MS = 500;
/** This limit on a folded sample also limits how much data is lost if holdfast is killed. */
const MAX_FOLD_SPAN_MS = 60_000;
/** Only this much of an outage is recorded in full. The rest is folded, because the server may be gone for good. */
const MAX_UNFOLDED_OUTAGE_MS = 60_000;
/**
 * Samples arrive in the order in which they end, and slightly later than that. Folding waits this much beyond the timeout for late samples.
 */
const SAMPLE_ARRIVAL_DELAY_MS = 1_000;

/** A gap of more than this many intervals between two samples could hide a relevant outage. */
export const MAX_SAMPLE_GAP_INTERVALS = 5;
/**
 * Control samples go to a server inside the prober. If such a sample fails or takes more than this share of its timeout, the machine itself
 * had a problem that may affect all other samples at that time.
 */
const MAX_CONTROL_TIMEOUT_SHARE = 1 / 4;

/** Returns whether a sample of the control series shows that the measuring machine itself had a problem. */
export function isControlSampleDisturbed(
  { timeoutMs }: ProbeDefinition,
  { ok, durationMs }: Sample,
): boolean {
  return !ok || durationMs > MAX_CONTROL_TIMEOUT_SHARE * timeoutMs;
}

/** Returns how many samples a possibly folded sample stands for. */
export function representedSampleCount({ folded }: Pick<Sample, 'folded'>): number {
  return 1 + (folded?.count ?? 0);
}

export class FoldingJournal implements JournalWriter {
  readonly #journal: JournalWriter;
  readonly #series = new Map<string, SeriesSampleFolder>();
  /** The newest heartbeat of each node, if it is not written yet. */
  readonly #heartbeats = new Map<string, HeartbeatEvent>();
  #noise: ProberNoise | undefined;
  #startMs: number | undefined;

  constructor(journal: JournalWriter) {
    this.#journal = journal;
  }

  append(event: JournalEvent): void {
    this.#startMs ??= event.atMs;
    const foldMs = Math.min(MAX_FOLD_SPAN_MS, (event.atMs - this.#startMs) * MAX_FOLD_SHARE_OF_ELAPSED);
    const series = event.type === 'sample' && this.#series.get(event.probe);
    if (event.type === 'noise' && event.from === undefined) this.#addNoise(event, foldMs);
    else if (series) series.add(event, foldMs);
    else if (event.type === 'heartbeat') this.#addHeartbeat(event);
    else {
      if (event.type === 'probes.stopped') this.flush();
      this.#journal.append(event);
    }
    if (event.type !== 'probes.started') return;
    // Write samples are never folded, because each write is compared with the ledger.
    const folded = event.probes.filter(({ task }) => task !== 'append');
    for (const one of folded) this.#series.set(one.name, new SeriesSampleFolder(one, this.#journal));
  }

  /** Writes all buffered samples and noise to the journal. The call is idempotent. */
  flush(): void {
    for (const series of this.#series.values()) series.flush();
    if (this.#noise) this.#journal.append(this.#noise);
    this.#noise = undefined;
    for (const heartbeat of this.#heartbeats.values()) this.#journal.append(heartbeat);
    this.#heartbeats.clear();
  }

  /** Writes a node's first heartbeat and its late ones at once. Otherwise, it keeps only the newest until the next flush. */
  #addHeartbeat(event: HeartbeatEvent): void {
    this.#heartbeats.delete(event.node);
    if (event.gapMs === undefined || isLateHeartbeat(event)) this.#journal.append(event);
    else this.#heartbeats.set(event.node, event);
  }

  #addNoise(event: ProberNoise, foldMs: number): void {
    const noise = this.#noise ? mergeNoiseWindows(this.#noise, event) : event;
    const isFull = noise.windowMs >= foldMs;
    if (isFull) this.#journal.append(noise);
    this.#noise = isFull ? undefined : noise;
  }
}

/** Merges two consecutive noise windows: delays take the maximum, shares are averaged, and counts are added. */
function mergeNoiseWindows(one: ProberNoise, next: ProberNoise): ProberNoise {
  const maxOf = (of: (noise: ProberNoise) => number): number => Math.max(of(one), of(next));
  const windowMs = one.windowMs + next.windowMs;
  const mean = (of: (noise: ProberNoise) => number): number =>
    (of(one) * one.windowMs + of(next) * next.windowMs) / windowMs;
  return {
    ...next,
    windowMs,
    latenessMsP99: maxOf(({ latenessMsP99 }) => latenessMsP99),
    latenessMsMax: maxOf(({ latenessMsMax }) => latenessMsMax),
    eventLoopStallMsMax: maxOf(({ eventLoopStallMsMax }) => eventLoopStallMsMax),
    lost: one.lost + next.lost,
    proberCpuShare: mean(({ proberCpuShare }) => proberCpuShare),
    stealShare: mean(({ stealShare }) => stealShare),
    wallClockStepMs: (one.wallClockStepMs ?? 0) + (next.wallClockStepMs ?? 0),
  };
}

/**
 * Folds the samples of one series. In each sequence with the same result, the first and the last sample are kept, so that outages keep
 * their exact start and end.
 */
class SeriesSampleFolder {
  readonly #definition: ProbeDefinition;
  readonly #journal: JournalWriter;
  /** The samples that are not written yet, in the order of their arrival. All have the same result. */
  #held: Sample[] = [];
  #result: string | undefined;
  /** When the current sequence of equal results began. */
  #sinceMs = 0;
  #newestMs = -Infinity;

  constructor(definition: ProbeDefinition, journal: JournalWriter) {
    this.#definition = definition;
    this.#journal = journal;
  }

  add(sample: Sample, foldMs: number): void {
    const { intervalMs, timeoutMs } = this.#definition;
    const { atMs, ok } = sample;
    const result = this.#resultOf(sample);
    const isNew = result !== this.#result || atMs - this.#newestMs > MAX_SAMPLE_GAP_INTERVALS * intervalMs;
    this.#newestMs = Math.max(this.#newestMs, atMs);
    if (isNew) {
      this.#begin(sample);
      this.#result = result;
    } else if (foldMs < MIN_FOLD_SPAN_MS || (!ok && atMs - this.#sinceMs < MAX_UNFOLDED_OUTAGE_MS)) {
      this.flush();
      this.#journal.append(sample);
    } else {
      this.#held.push(sample);
      const completeUntilMs = atMs - timeoutMs - SAMPLE_ARRIVAL_DELAY_MS;
      if (completeUntilMs - (this.#held[0]?.atMs ?? atMs) >= foldMs)
        this.#fold((one) => one.atMs <= completeUntilMs);
    }
  }

  flush(): void {
    this.#fold(() => true);
  }

  /**
   * Starts a new sequence of equal results. Buffered samples may have started after `sample`, because a timeout arrives late; they are
   * written unfolded.
   */
  #begin(sample: Sample): void {
    this.#fold(({ atMs }) => atMs < sample.atMs);
    for (const later of this.#held) this.#journal.append(later);
    this.#held = [];
    this.#journal.append(sample);
    this.#sinceMs = sample.atMs;
  }

  /** Folds the matching buffered samples into the last of them, and writes that sample. */
  #fold(isIncluded: (sample: Sample) => boolean): void {
    const included = this.#held.filter(isIncluded).toSorted((one, other) => one.atMs - other.atMs);
    this.#held = this.#held.filter((sample) => !isIncluded(sample));
    const last = included.pop();
    if (last)
      this.#journal.append(
        included.length === 0 ? last : { ...last, folded: summarizeFoldedSamples(included) },
      );
  }

  #resultOf(sample: Sample): string {
    const isControl = this.#definition.capability === 'control';
    const { ok, failure, status } = sample;
    return [
      ok,
      failure,
      status,
      isApiserverDraining(sample),
      isSlowSample(this.#definition, sample),
      isControl && isControlSampleDisturbed(this.#definition, sample),
    ].join();
  }
}

function summarizeFoldedSamples(samples: readonly Sample[]): FoldedSamples {
  const latenciesMs: Record<string, number> = {};
  for (const { ok, durationMs } of samples) {
    const rounded = durationMs.toPrecision(2);
    if (ok) latenciesMs[Number(rounded)] = (latenciesMs[Number(rounded)] ?? 0) + 1;
  }
  return { fromMs: samples[0]?.atMs ?? NaN, count: samples.length, latenciesMs };
}
