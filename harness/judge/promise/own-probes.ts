// Decides whether one of the user's probes can judge a fault: it must have worked before, and its samples must have no gaps that matter.
import type { ScenarioRecord } from '../../record/events.ts';
import { describeSampleFailure } from '../../record/failures.ts';
import { MAX_SAMPLE_GAP_INTERVALS } from '../../record/folding.ts';
import { formatVerdictTime, pluralize } from '../../util/text.ts';
import { limitsInForce } from './limits-in-force.ts';
import { outageLimitMs } from './limits.ts';
import { baselineEndMs, eventsOfType, type ProbeSeries, probeSeriesOf } from '../timeline/scenario-view.ts';
import { type Span, spanLengthMs } from '../timeline/span.ts';

/** A shorter gap cannot hide an outage that clients with retries would notice. */
const MAX_HARMLESS_GAP_MS = 1_000;

/** Returns a sentence without a full stop if this is one of the user's probes, and it failed before the first fault or change. */
export function describeFailureBeforeFault(
  record: ScenarioRecord,
  { definition, samples }: ProbeSeries,
): string | undefined {
  if (definition.capability !== 'own' || record.started.changedByOthers) return undefined;
  const untilMs = firstActionMs(record);
  const before = samples.filter(({ atMs, durationMs }) => atMs + durationMs < untilMs);
  const failed = before.filter(({ ok }) => !ok);
  const last = failed.at(-1);
  if (!last) return undefined;
  const { name, partOf = name, from, timeoutMs } = definition;
  const where = from === undefined ? '' : ` on ${from}`;
  const action = record.started.faultless ? 'the scenario began' : 'the fault';
  const count = `${failed.length} of ${pluralize(before.length, 'time')}`;
  return `your probe ${partOf} failed ${count}${where} before ${action}: ${describeSampleFailure(last, timeoutMs)}`;
}

/** The same for all probes, with one sentence for a probe that runs on several workers. */
export function describeFailuresBeforeFault(record: ScenarioRecord): readonly string[] {
  const found = probeSeriesOf(record).flatMap((series) => {
    const { name, partOf = name } = series.definition;
    const text = describeFailureBeforeFault(record, series);
    return text === undefined ? [] : [[partOf, text] as const];
  });
  return [...new Map(found).values()];
}

/** A scenario that ran to its end without a fault or a demand was all action. One that has not got that far is all baseline. */
function firstActionMs(record: ScenarioRecord): number {
  const { events, started, finished } = record;
  const preparedMs = eventsOfType(events, 'fault.prepared')[0]?.atMs;
  const hasOnlyObserved = started.faultless && finished && finished.error === undefined;
  return preparedMs ?? baselineEndMs(record) ?? (hasOnlyObserved ? started.atMs : Infinity);
}

/**
 * Returns a sentence without a full stop if a function probe has a gap that could hide a broken limit. A test may block its process for
 * less than that limit.
 */
export function describeGapOfFunctionProbe(
  record: ScenarioRecord,
  { definition, samples }: ProbeSeries,
  measured: Span,
): string | undefined {
  const { name, intervalMs, timeoutMs } = definition;
  const limitMs = outageLimitMs(limitsInForce(record), definition);
  const harmlessMs = Math.max(MAX_HARMLESS_GAP_MS, MAX_SAMPLE_GAP_INTERVALS * intervalMs, limitMs ?? 0);
  const discarded = eventsOfType(record.events, 'sample.discarded').filter(({ probe }) => probe === name);
  const hasDiscarded = ({ fromMs, toMs }: Span): boolean =>
    discarded.some(({ atMs }) => fromMs <= atMs && atMs <= toMs);
  const times = [measured.fromMs, ...samples.map(({ atMs }) => atMs), measured.toMs - timeoutMs];
  const [widestMs] = times
    .slice(1)
    .map((toMs, index): Span => ({ fromMs: times[index] ?? toMs, toMs }))
    .filter((gap) => spanLengthMs(gap) > (hasDiscarded(gap) ? (limitMs ?? harmlessMs) : harmlessMs))
    .map(spanLengthMs)
    .toSorted((one, other) => other - one);
  if (widestMs === undefined) return undefined;
  return `${name} has no samples for ${formatVerdictTime(widestMs)}, which could hide an outage: the test process was blocked, as by execSync, or the probe was stopped`;
}
