// Requires a healthy cluster before the fault. Otherwise, later failures cannot be attributed to the fault.
import type { ProbeDefinition, Sample, ScenarioRecord } from '../../../record/events.ts';
import { capitalize, pluralize } from '../../../util/text.ts';
import { type Check, inconclusive, invalid, listing, pass, withDetails } from '../check.ts';
import { SLOW_ANSWERS_REMARK, slowAnswersOf } from '../../timeline/measurement/slow-answers.ts';
import { describeFailuresBeforeFault } from '../../promise/own-probes.ts';
import { MAX_SLOW_SHARE } from '../../promise/under-load.ts';
import {
  baselineEndMs,
  eventsOfType,
  type ProbeSeries,
  probeSeriesOf,
} from '../../timeline/scenario-view.ts';

export const steadyBefore = {
  name: 'steady-before',
  question: 'Was the cluster in its steady state, and did the API and your probes answer, before the fault?',
  limit: 'steady state before the fault, and an API that answers',
  judge(record) {
    const steady = eventsOfType(record.events, 'steady').find(({ when }) => when === 'before');
    if (!steady) return invalid('The steady state was not checked before the fault.');
    const found = steady.findings.join('; ');
    if (!steady.ok)
      return invalid(`The cluster was not steady before the fault: ${steady.unmet?.join('; ') || found}.`);
    const ofOwnProbes = describeFailuresBeforeFault(record);
    if (ofOwnProbes.length > 0) return invalid(listing(ofOwnProbes.map(capitalize)));
    const faultMs = baselineEndMs(record) ?? Infinity;
    const doubts = probeSeriesOf(record)
      .filter(({ definition }) => definition.capability === 'api')
      .flatMap((series) => baselineProblems(record, series, faultMs));
    if (doubts.length === 0) return pass(`Steady state before the fault: ${found}.`);
    const text = listing(doubts.map((doubt) => doubt.text));
    return doubts.every(({ isOnlySlow }) => isOnlySlow)
      ? inconclusive(withDetails(text, SLOW_ANSWERS_REMARK))
      : invalid(text);
  },
} as const satisfies Check;

interface BaselineProblem {
  readonly text: string;
  readonly isOnlySlow: boolean;
}

function baselineProblems(record: ScenarioRecord, series: ProbeSeries, faultMs: number): BaselineProblem[] {
  const { definition, samples } = series;
  const { name } = definition;
  const baseline = samples.filter(({ atMs, durationMs }) => atMs + durationMs < faultMs);
  if (baseline.length === 0)
    return [{ text: `${name} has no sample from before the fault`, isOnlySlow: false }];
  const failed = baseline.filter(({ ok }) => !ok);
  const slow = slowAnswersOf(record, definition);
  const certain = failed.filter((sample) => !slow.has(sample));
  const isOnlySlow = areFailuresTolerated(certain, definition);
  const isRare = failed.length - certain.length <= MAX_SLOW_SHARE * baseline.length;
  if (areFailuresTolerated(failed, definition) || (isOnlySlow && isRare)) return [];
  const kinds = [
    ...new Set(failed.map(({ failure, status }) => (failure === 'status' ? status : failure))),
  ].join(', ');
  const share = `${failed.length} of ${pluralize(baseline.length, 'sample')}`;
  return [{ text: `${name} failed in ${share} before the fault (${kinds})`, isOnlySlow }];
}

/** A few requests may time out before the fault, as at any other time (test/fixtures/runs/cases/one-timeout-before-the-fault.jsonl.gz). */
function areFailuresTolerated(
  failed: readonly Sample[],
  { intervalMs, timeoutMs }: ProbeDefinition,
): boolean {
  return failed.every(({ failure }) => failure === 'timeout') && failed.length * intervalMs <= timeoutMs;
}
