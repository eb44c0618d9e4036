// Keeps the journal of a long watch small: steady stretches are folded, outages are kept whole.
import type { JournalEvent, JournalWriter, ProbeDefinition, ProberNoise, Sample } from './events.ts';
import { isDraining, isSlow } from './failures.ts';
import type { FoldedSamples } from './observations.ts';

/** Of the measurement so far, one folded sample covers this share at most, which is less than its chart can show. */
const SHARE = 1 / 600;
/** Shorter stretches are not folded, so the first five minutes are kept whole. */
const SHORTEST_MS = 500;
/** What is lost if holdfast is killed. */
const LONGEST_MS = 60_000;
/** Of a longer outage, the rest is folded too: its server may be gone for good. */
const OUTAGE_MS = 60_000;
/** Samples arrive in the order in which they end, and the lines of the prober some milliseconds later. */
const DELAY_MS = 1_000;

/** A gap of this many intervals could hide a relevant outage. */
export const HOLE_INTERVALS = 5;
/**
 * Control samples go to a server inside the sampler. If one fails or takes more than this share of its timeout, the machine itself had a
 * problem that may affect all other samples at that time.
 */
const CONTROL_SHARE = 1 / 4;

/** Whether a sample of the control series shows such a problem. */
export function isTroubled({ timeoutMs }: ProbeDefinition, { ok, durationMs }: Sample): boolean {
  return !ok || durationMs > CONTROL_SHARE * timeoutMs;
}

/** How many samples this one stands for. */
export function weightOf({ folded }: Pick<Sample, 'folded'>): number {
  return 1 + (folded?.count ?? 0);
}

export class FoldingJournal implements JournalWriter {
  readonly #journal: JournalWriter;
  readonly #series = new Map<string, SeriesFold>();
  #noise: ProberNoise | undefined;
  #startMs: number | undefined;

  constructor(journal: JournalWriter) {
    this.#journal = journal;
  }

  append(event: JournalEvent): void {
    this.#startMs ??= event.atMs;
    const foldMs = Math.min(LONGEST_MS, (event.atMs - this.#startMs) * SHARE);
    const series = event.type === 'sample' && this.#series.get(event.probe);
    if (event.type === 'noise' && event.from === undefined) this.#addNoise(event, foldMs);
    else if (series) series.add(event, foldMs);
    else {
      if (event.type === 'probes.stopped') this.flush();
      this.#journal.append(event);
    }
    if (event.type !== 'probes.started') return;
    // Each write is compared with the ledger.
    const folded = event.probes.filter(({ task }) => task !== 'append');
    for (const one of folded) this.#series.set(one.name, new SeriesFold(one, this.#journal));
  }

  /** Writes what is held back. Idempotent. */
  flush(): void {
    for (const series of this.#series.values()) series.flush();
    if (this.#noise) this.#journal.append(this.#noise);
    this.#noise = undefined;
  }

  #addNoise(event: ProberNoise, foldMs: number): void {
    const noise = this.#noise ? joined(this.#noise, event) : event;
    const isFull = noise.windowMs >= foldMs;
    if (isFull) this.#journal.append(noise);
    this.#noise = isFull ? undefined : noise;
  }
}

/** The worst of both windows. */
function joined(one: ProberNoise, next: ProberNoise): ProberNoise {
  const most = (of: (noise: ProberNoise) => number): number => Math.max(of(one), of(next));
  const windowMs = one.windowMs + next.windowMs;
  const mean = (of: (noise: ProberNoise) => number): number =>
    (of(one) * one.windowMs + of(next) * next.windowMs) / windowMs;
  return {
    ...next,
    windowMs,
    latenessMsP99: most(({ latenessMsP99 }) => latenessMsP99),
    latenessMsMax: most(({ latenessMsMax }) => latenessMsMax),
    eventLoopStallMsMax: most(({ eventLoopStallMsMax }) => eventLoopStallMsMax),
    lost: one.lost + next.lost,
    proberCpuShare: mean(({ proberCpuShare }) => proberCpuShare),
    stealShare: mean(({ stealShare }) => stealShare),
    wallClockStepMs: (one.wallClockStepMs ?? 0) + (next.wallClockStepMs ?? 0),
  };
}

/** Of one series. The first and the last sample of each stretch with the same result are kept, so that outages keep their bounds. */
class SeriesFold {
  readonly #definition: ProbeDefinition;
  readonly #journal: JournalWriter;
  /** Not written yet, in the order of their arrival. All have the same result. */
  #held: Sample[] = [];
  #result: string | undefined;
  /** Since when there was no other result. */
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
    const isNew = result !== this.#result || atMs - this.#newestMs > HOLE_INTERVALS * intervalMs;
    this.#newestMs = Math.max(this.#newestMs, atMs);
    if (isNew) {
      this.#begin(sample);
      this.#result = result;
    } else if (foldMs < SHORTEST_MS || (!ok && atMs - this.#sinceMs < OUTAGE_MS)) {
      this.flush();
      this.#journal.append(sample);
    } else {
      this.#held.push(sample);
      const ripeMs = atMs - timeoutMs - DELAY_MS;
      if (ripeMs - (this.#held[0]?.atMs ?? atMs) >= foldMs) this.#fold((one) => one.atMs <= ripeMs);
    }
  }

  flush(): void {
    this.#fold(() => true);
  }

  /** A timeout arrives later than good samples that started after it. */
  #begin(sample: Sample): void {
    this.#fold(({ atMs }) => atMs < sample.atMs);
    for (const later of this.#held) this.#journal.append(later);
    this.#held = [];
    this.#journal.append(sample);
    this.#sinceMs = sample.atMs;
  }

  /** Writes the last of these samples, which stands for the others. */
  #fold(isIncluded: (sample: Sample) => boolean): void {
    const included = this.#held.filter(isIncluded).toSorted((one, other) => one.atMs - other.atMs);
    this.#held = this.#held.filter((sample) => !isIncluded(sample));
    const last = included.pop();
    if (last) this.#journal.append(included.length === 0 ? last : { ...last, folded: foldedFrom(included) });
  }

  #resultOf(sample: Sample): string {
    const isControl = this.#definition.capability === 'control';
    const { ok, failure, status } = sample;
    return [
      ok,
      failure,
      status,
      isDraining(sample),
      isSlow(this.#definition, sample),
      isControl && isTroubled(this.#definition, sample),
    ].join();
  }
}

function foldedFrom(samples: readonly Sample[]): FoldedSamples {
  const latenciesMs: Record<string, number> = {};
  for (const { ok, durationMs } of samples) {
    const rounded = durationMs.toPrecision(2);
    if (ok) latenciesMs[Number(rounded)] = (latenciesMs[Number(rounded)] ?? 0) + 1;
  }
  return { fromMs: samples[0]?.atMs ?? NaN, count: samples.length, latenciesMs };
}
