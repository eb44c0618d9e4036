// Judges the measurement itself: missing samples, gaps or a noisy sampler make the scenario inconclusive.
import type { ScenarioRecord } from '../../../record/events.ts';
import { MAX_SAMPLE_GAP_INTERVALS, representedSampleCount } from '../../../record/folding.ts';
import { formatDuration, formatVerdictTime, formatUtcTime } from '../../../util/text.ts';
import { type Check, inconclusive, invalid, type CheckJudgement, listing, pass } from '../check.ts';
import { describeGapOfFunctionProbe } from '../../promise/own-probes.ts';
import { type ProbeSeries, unmeasuredPeriodsOf } from '../../timeline/scenario-view.ts';
import { spanLengthMs, type Span, totalSpanMs } from '../../timeline/span.ts';
import { UNMEASURED_REASON_TEXTS } from '../../timeline/unmeasured.ts';
import { samplerNoiseProblems } from '../../timeline/measurement/noise-problems.ts';
import {
  isGapExplained,
  type RecordedSampler,
  samplerName,
  samplersOf,
} from '../../timeline/measurement/samplers.ts';

const MIN_SAMPLE_SHARE = 0.9;

export const enoughSamples = {
  name: 'enough-samples',
  question: 'Did every probe collect enough samples, on time and without gaps?',
  limit: `≥ ${MIN_SAMPLE_SHARE * 100} % of the expected samples, no gap over ${MAX_SAMPLE_GAP_INTERVALS} intervals, sampler on time`,
  judge(record) {
    const samplers = samplersOf(record);
    if (samplers.length === 0) return invalid('No probes were started, so nothing was measured.');
    // In the record of a killed run, the first sample of a slow series such as new-pod may still be pending.
    const silent = samplers
      .flatMap(({ series, stopped }) => (stopped ? series : []))
      .filter(({ samples }) => samples.length === 0);
    if (silent.length > 0) {
      return invalid(`No samples from ${silent.map(({ definition }) => definition.name).join(', ')}.`);
    }
    const unstopped = samplers.find(({ stopped }) => !stopped);
    if (unstopped) {
      return inconclusive(`The record ends while ${samplerName(unstopped)} was still running.`);
    }
    return judgeSamplers(record, samplers);
  },
} as const satisfies Check;

function judgeSamplers(record: ScenarioRecord, samplers: readonly RecordedSampler[]): CheckJudgement {
  const covered = samplers.flatMap((sampler) =>
    sampler.series
      .filter((series) => !isFunction(series))
      .map((series) => ({
        sampler,
        series,
        coverage: sampleCoverageOf(series, sampler, record.started.changedByOthers),
      })),
  );
  const least = Math.min(1, ...covered.map(({ coverage }) => coverage.got / coverage.due));
  const measured = { value: Math.floor(1000 * least) / 10, unit: '% of the expected samples' };
  const doubts = [
    ...unmeasuredTimeProblems(record),
    ...samplers.flatMap(earlyExitProblems),
    ...samplers.flatMap((sampler) => functionProbeProblems(record, sampler)),
    ...covered.flatMap(({ series, coverage }) => sampleCoverageProblems(series, coverage)),
    ...samplers.flatMap((sampler) => samplerNoiseProblems(record, sampler)),
  ];
  if (doubts.length > 0) return inconclusive(listing(doubts), measured);
  const total = covered.reduce((sum, { coverage }) => sum + coverage.got, 0);
  const longestMs = Math.max(...samplers.map(({ startedMs, dueUntilMs }) => dueUntilMs - startedMs));
  const from = samplers.length > 1 ? ` and ${samplers.length} samplers` : '';
  return pass(
    `${total} samples from ${covered.length} series${from} in ${formatVerdictTime(longestMs)}.`,
    measured,
  );
}

function isFunction({ definition }: ProbeSeries): boolean {
  return definition.kind === 'function';
}

function functionProbeProblems(record: ScenarioRecord, sampler: RecordedSampler): string[] {
  const measured = { fromMs: sampler.startedMs, toMs: sampler.dueUntilMs };
  return sampler.series
    .filter(isFunction)
    .flatMap((one) => describeGapOfFunctionProbe(record, one, measured) ?? []);
}

/** A shorter pause in the measurement cannot hide an outage that matters. */
const MAX_UNMEASURED_MS = 1_000;

function unmeasuredTimeProblems(record: ScenarioRecord): string[] {
  const { run } = record;
  return unmeasuredPeriodsOf(record)
    .filter((span) => spanLengthMs(span) > MAX_UNMEASURED_MS)
    .map((span) => {
      const at = formatUtcTime(Date.parse(run.startedAt) + span.fromMs - run.atMs);
      return `Nothing was measured for ${formatDuration(spanLengthMs(span))} from ${at}: ${UNMEASURED_REASON_TEXTS[span.why]}`;
    });
}

/** A prober that exits early leaves the rest of the scenario unobserved. */
function earlyExitProblems(sampler: RecordedSampler): string[] {
  const { stopped } = sampler;
  if (!stopped || stopped.ordered || isGapExplained(sampler, stopped.atMs)) return [];
  return [`The probes of ${samplerName(sampler)} ended early: ${stopped.reason}`];
}

interface SampleCoverage {
  readonly got: number;
  readonly due: number;
  /** The longest gap between samples that no fault on the sampler's host explains. */
  readonly widestHoleMs: number;
}

function sampleCoverageOf(
  { definition, samples }: ProbeSeries,
  sampler: RecordedSampler,
  mayBeginLate = false,
): SampleCoverage {
  const { intervalMs } = definition;
  // The control series starts and stops together with the API series, so the timeout of the API series applies to it too.
  const paced = sampler.series.find((one) => one.definition.usualMs !== undefined)?.definition;
  const timeoutMs = Math.max(definition.timeoutMs, paced?.timeoutMs ?? 0);
  // During `holdfast watch`, each series that runs in a pod begins with its first successful sample.
  const firstMs = mayBeginLate && sampler.from !== undefined ? samples[0]?.atMs : undefined;
  // The prober warms up with one request, which takes seconds for a distant cluster. No fault is injected before the first samples.
  const warmMs = Math.min(samples[0]?.atMs ?? Infinity, sampler.startedMs + timeoutMs);
  const startMs = firstMs ?? (paced ? warmMs : sampler.startedMs);
  // While the prober stops, it waits for pending samples and starts no new samples.
  const endMs = Math.max(samples.at(-1)?.atMs ?? 0, sampler.dueUntilMs - timeoutMs);
  const gaps = samples.map(({ atMs }, index): Span => {
    const next = samples[index + 1];
    return { fromMs: atMs, toMs: next?.folded?.fromMs ?? next?.atMs ?? endMs };
  });
  const isAway = (gap: Span): boolean =>
    spanLengthMs(gap) > MAX_SAMPLE_GAP_INTERVALS * intervalMs && isGapExplained(sampler, gap.toMs);
  const holes = gaps.filter((gap) => !isAway(gap));
  return {
    got: samples.reduce((sum, sample) => sum + representedSampleCount(sample), 0),
    due: Math.max(1, Math.floor((endMs - startMs - totalSpanMs(gaps.filter(isAway))) / intervalMs)),
    widestHoleMs: holes.reduce((widest, gap) => Math.max(widest, spanLengthMs(gap)), 0),
  };
}

function sampleCoverageProblems(
  { definition }: ProbeSeries,
  { got, due, widestHoleMs }: SampleCoverage,
): string[] {
  const { name, intervalMs } = definition;
  const doubts: string[] = [];
  if (got < MIN_SAMPLE_SHARE * due) doubts.push(`${name} has ${got} of ${due} expected samples`);
  if (widestHoleMs > MAX_SAMPLE_GAP_INTERVALS * intervalMs) {
    doubts.push(`${name} has a gap of ${formatVerdictTime(widestHoleMs)} that could hide an outage`);
  }
  return doubts;
}
