// Checks that there is a baseline: without samples and writes from before the fault, the fault's effect cannot be measured.
import type { Sample } from '../../../record/events.ts';
import { pluralize, formatVerdictTime } from '../../../util/text.ts';
import { type Check, inconclusive, listing, pass } from '../check.ts';
import { baselineEndMs, type ProbeSeries, probeSeriesOf } from '../../timeline/scenario-view.ts';

/** Each series needs this many completed samples before the fault. */
const MIN_BASELINE_SAMPLES = 5;
/** At least this share of the writes that were due before the fault must have been acknowledged. */
const MIN_ACKNOWLEDGED_SHARE = 0.5;
const MIN_BASELINE_WRITES = 10;

export const baselineLoad = {
  name: 'baseline-load',
  question: 'Were there enough samples and acknowledged writes before the fault to compare with?',
  limit: `before the fault: ≥ ${MIN_BASELINE_SAMPLES} samples per series, ≥ ${MIN_BASELINE_WRITES} acknowledged writes and at least half of those due`,
  judge(record) {
    const faultMs = baselineEndMs(record);
    if (faultMs === undefined) return inconclusive('No fault was injected, so there is no baseline.');
    // Two kinds of series need no baseline. New pods are created so rarely that none may have been due. Series on workers sample rarely
    // too, and exist only if their first request worked.
    const series = probeSeriesOf(record).filter(
      ({ definition: { task, kubeconfig } }) => task !== 'new-pod' && kubeconfig === undefined,
    );
    if (series.length === 0) return inconclusive('No probes were started.');
    const writers = series.filter(({ definition }) => definition.task === 'append');
    const doubts = [
      ...series.flatMap((one) => tooFewSamplesProblems(one, faultMs)),
      ...writers.flatMap((one) => tooFewWritesProblems(one, faultMs)),
    ];
    const acknowledged = writers.flatMap((one) => writesAcknowledgedBefore(one, faultMs)).length;
    const measured = { value: acknowledged, unit: 'acknowledged writes' };
    if (doubts.length > 0) return inconclusive(listing(doubts), measured);
    const wrote =
      writers.length === 0
        ? 'No probe writes.'
        : `${pluralize(acknowledged, 'write')} acknowledged before the fault.`;
    return pass(`Every series has enough samples from before the fault. ${wrote}`, measured);
  },
} as const satisfies Check;

function samplesCompletedBefore({ samples }: ProbeSeries, faultMs: number): Sample[] {
  return samples.filter(({ atMs, durationMs }) => atMs + durationMs < faultMs);
}

function writesAcknowledgedBefore(series: ProbeSeries, faultMs: number): Sample[] {
  return samplesCompletedBefore(series, faultMs).filter(({ append }) => append?.outcome === 'acknowledged');
}

function tooFewSamplesProblems(series: ProbeSeries, faultMs: number): string[] {
  const answered = samplesCompletedBefore(series, faultMs).length;
  return answered >= MIN_BASELINE_SAMPLES
    ? []
    : [`${series.definition.name} has only ${pluralize(answered, 'sample')} from before the fault`];
}

function tooFewWritesProblems(series: ProbeSeries, faultMs: number): string[] {
  const { name, intervalMs } = series.definition;
  const firstMs = series.samples[0]?.atMs ?? faultMs;
  const due = Math.floor((faultMs - firstMs) / intervalMs);
  const acknowledged = writesAcknowledgedBefore(series, faultMs).length;
  if (acknowledged >= MIN_BASELINE_WRITES && acknowledged >= MIN_ACKNOWLEDGED_SHARE * due) return [];
  return [
    `${name} had ${pluralize(acknowledged, 'write')} acknowledged in the ${formatVerdictTime(faultMs - firstMs)} before the fault, but ${due} were due`,
  ];
}
