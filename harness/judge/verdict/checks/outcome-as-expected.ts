// Compares every measured capability with what the design promises, from the baseline to the end of the record.
import { missingRequirement } from '../../../domain/facts.ts';
import type { Sample, ScenarioRecord } from '../../../record/events.ts';
import { pluralize, joinAsSentences } from '../../../util/text.ts';
import {
  type RequirementVerdict,
  type Check,
  inconclusive,
  invalid,
  listing,
  withDetails,
} from '../check.ts';
import { describeFaultsEndedEarly } from '../../promise/ended-early.ts';
import {
  compareScheduling,
  compareVipHolders,
  type ExpectationResult,
} from '../../promise/expectations/comparison-of-states.ts';
import { possibleDamages } from '../../../model/damage.ts';
import { capabilityMeasuredBy } from '../../../model/prediction.ts';
import { faultPhases, whyUnpredictable, type ScenarioPhase } from '../../promise/expectations/predictions.ts';
import { type ExpectedFailover, expectedFailovers } from '../../promise/failover/premise.ts';
import { type JudgedPromise, judgedPromises } from '../../promise/judged.ts';
import { probesSingleHost } from '../../promise/promise.ts';
import { possibleVipTimelineOf } from '../../timeline/vip-view.ts';
import { type Verdict, worstVerdict } from '../../result/verdict.ts';
import type { ViolationSubject } from '../../result/violations.ts';
import { SUBJECT_BY_CAPABILITY } from '../violations/violations.ts';

export const outcomeAsExpected = {
  name: 'outcome-as-expected',
  judgesSamples: true,
  question: 'Did the cluster behave as its design promises, under the faults and when they were healed?',
  limit: 'every capability fails or works as the design promises',
  judge(record) {
    const unknown = whyUnpredictable(record);
    if (unknown !== undefined)
      return inconclusive(`${unknown}, so there are no expectations to compare with.`);
    if (describeFaultsEndedEarly(record).length > 0)
      return invalid('A fault ended before it was healed, so the promises for it do not apply.');
    const promises = judgedPromises(record);
    const ofClients = promises.filter(({ part }) => !probesSingleHost(part.definition));
    const others = [
      ...failoversWithoutOutage(record, promises),
      ...faultPhases(record).flatMap((phase) => compareStatesInPhase(record, phase)),
    ];
    const tested = [...ofClients, ...others].filter(hasVerdict);
    const measured = { value: tested.length, unit: tested.length === 1 ? 'comparison' : 'comparisons' };
    const verdict = worstVerdict(tested.map((one) => one.verdict));
    const isProven = promises.some(
      ({ part: { phase, samples } }) =>
        phase.kind === 'fault' && samples.some(({ atMs }) => atMs >= phase.since.toMs),
    );
    if (!isProven && (verdict === 'pass' || tested.length === 0)) {
      return inconclusive('No expectation could be compared with a measurement during the fault.', measured);
    }
    if (verdict === 'pass')
      return { verdict, measured, explanation: describeMetExpectations(tested.length, promises) };
    const worst = tested.filter((one) => one.verdict === verdict).toSorted(byStartTime);
    const moment = worst[0]?.moment;
    // Times are rounded, so different outages can have the same text.
    const distinct = new Map(worst.map((one) => [`${one.text} ${String(one.moment?.fromMs)}`, one.text]));
    const all = listing([...distinct.values()]);
    const reason = worst[0]?.reason ?? all.reason;
    return {
      verdict,
      measured,
      ...withDetails({ ...all, reason }),
      moment,
      breaches: [...ofClients.flatMap(resultsOfPromise), ...others]
        .filter(hasVerdict)
        .map(({ text, ...one }) => ({ ...one, explanation: joinAsSentences([text]) })),
    };
  },
} as const satisfies Check;

type ResultWithSubject = ExpectationResult & Pick<RequirementVerdict, 'subject' | 'probe'>;

function resultsOfPromise(judged: JudgedPromise): readonly ResultWithSubject[] {
  const { name: probe, capability } = judged.part.definition;
  const subject = judged.promised.kind === 'loss' ? 'unexpected success' : SUBJECT_BY_CAPABILITY[capability];
  const parts = judged.verdict === 'fail' ? (judged.broken ?? [judged]) : [judged];
  return parts.map(({ verdict, text, reason, moment, measured }) => ({
    verdict,
    subject,
    probe,
    text,
    reason,
    moment,
    measured,
  }));
}

/** Sorts results by their start. Results within two seconds of each other keep the order of their series, which begins with API clients. */
function byStartTime(one: ExpectationResult, other: ExpectationResult): number {
  const apartMs = (one.moment?.fromMs ?? Infinity) - (other.moment?.fromMs ?? Infinity);
  return Math.abs(apartMs) > 2_000 ? apartMs : 0;
}

/** The violation subjects of the capabilities that no series measures. */
const SUBJECT_BY_STATE_CAPABILITY: Readonly<Record<string, ViolationSubject>> = {
  vip: 'takeover',
  'vip-unique': 'two holders',
  scheduling: 'scheduling',
};

function compareStatesInPhase(record: ScenarioRecord, phase: ScenarioPhase): ResultWithSubject[] {
  return phase.predictions.flatMap((prediction) => {
    const subject = SUBJECT_BY_STATE_CAPABILITY[prediction.capability];
    if (!subject) return [];
    const compare = subject === 'scheduling' ? compareScheduling : compareVipHolders;
    return {
      ...compare(record, prediction, phase),
      subject: prediction.works === false ? 'unexpected success' : subject,
    };
  });
}

/**
 * Detects API probes that saw no outage although the VIP holder was lost. No request through the VIP can succeed until the VIP has moved,
 * so such a measurement is invalid. With a long timeout, a request can wait for the move without failing, because TCP repeats its SYN
 * (test/fixtures/runs/cases/failover-between-virtual-machines.jsonl.gz).
 */
function failoversWithoutOutage(
  record: ScenarioRecord,
  promises: readonly JudgedPromise[],
): ResultWithSubject[] {
  const failovers = expectedFailovers(record);
  if ('missing' in failovers || missingRequirement(record.run.topology, ['vip', 'vip limit'])) return [];
  return promises.flatMap(({ part: { definition, phase, samples, streaks } }) => {
    const failover =
      phase.kind === 'fault' ? failovers.find(({ fault }) => fault === phase.fault) : undefined;
    if (definition.capability !== 'api' || !failover || !isHolderLost(record, failover)) return [];
    const movedMs = earliestTakeoverMs(record, failover);
    const isAnsweredBeforeMove = ({ atMs, durationMs }: Sample): boolean =>
      atMs >= phase.since.toMs && atMs + durationMs < movedMs;
    if (streaks.length > 0 || !samples.some(isAnsweredBeforeMove)) return [];
    const text = `${definition.name} saw no outage although the VIP holder ${failover.holder} was cut off, so its requests did not go through the VIP`;
    return { verdict: 'invalid', subject: 'unexpected success', text };
  });
}

/** @returns Infinity if no other host was seen with the VIP */
function earliestTakeoverMs(record: ScenarioRecord, { fault, holder }: ExpectedFailover): number {
  const taken = possibleVipTimelineOf(record).stretches.find(
    ({ fromMs, holders }) => fromMs >= fault.injected.fromMs && holders.some((host) => host !== holder),
  );
  return taken?.fromMs ?? Infinity;
}

function isHolderLost({ run: { topology } }: ScenarioRecord, { fault, holder }: ExpectedFailover): boolean {
  const isBalanced = missingRequirement(topology, ['vip apiserver']) !== undefined;
  return possibleDamages([fault.effect ?? {}]).every(
    (damage) =>
      !damage.runs(holder) ||
      !damage.linked(topology.observer.name, holder) ||
      (!isBalanced && !damage.runsProcess(holder, 'kube-apiserver')),
  );
}

function hasVerdict<One extends ExpectationResult>(
  comparison: One,
): comparison is One & { readonly verdict: Verdict } {
  return comparison.verdict !== undefined;
}

function describeMetExpectations(comparisons: number, promises: readonly JudgedPromise[]): string {
  const lost = promises
    .filter(({ promised, verdict }) => promised.kind === 'loss' && verdict === 'pass')
    .map(({ part }) => part.definition);
  const must =
    lost.length > 0 ? ` Failed as expected: ${[...new Set(lost.map(capabilityMeasuredBy))].join(', ')}.` : '';
  return `${pluralize(comparisons, 'comparison')} as expected.${must}`;
}
