// Makes a promise for every phase of a series, so that no moment of the record is without a limit or a reason.
import { THROUGH_VIP } from '../../record/capabilities.ts';
import type { ScenarioRecord } from '../../record/events.ts';
import { capabilityOf, type Prediction } from '../expectations/prediction.ts';
import { GENEROUS_MS } from '../expectations/worst-case.ts';
import { noticeMs, type Series } from '../scenario-view.ts';
import { MERGE_GAP_MS } from '../timelines/series.ts';
import { holdersAt } from '../timelines/vip-view.ts';
import { deadlineOfReturn } from './coming-back.ts';
import { lostUntilMs } from './end-of-hang.ts';
import type { Phase } from './phases.ts';
import {
  type Allowance,
  type Deadline,
  dueMs,
  isOfOneHost,
  type Limits,
  type Promised,
  type Subject,
} from './promise.ts';
import { allowancesOfReturn, handovers, returnsOfVip } from './return-costs.ts';
import { staleConnections } from './stale-connections.ts';

/** Beside one outage that is shorter than the timeout, so many requests may fail at any time: clients that retry do not notice that. */
const TOLERATED_SHARE = 0.02;

/** If API clients have not noticed a fault for this long, they will not once it is healed. */
const UNNOTICED_MS = 3_000;

/** One for each phase. */
export function promisesOf(
  record: ScenarioRecord,
  series: Series,
  phases: readonly Phase[],
): readonly Promised[] {
  const predictionIn = (phase: Phase | undefined): Prediction | undefined =>
    phase?.predictions.find(({ capability }) => capability === capabilityOf(series.definition));
  const predictionUnder: Subject['predictionUnder'] = (fault) =>
    predictionIn(phases.find((one) => one.fault === fault));
  const promises: Promised[] = [];
  for (const [index, phase] of phases.entries()) {
    const prediction = predictionIn(phase);
    const [before, promised] = [phases[index - 1], promises.at(-1)];
    if (!prediction) {
      promises.push({ kind: 'not judged', because: 'the design says nothing about it' });
      continue;
    }
    const subject = { record, series, phase, prediction, predictionUnder };
    const pending = promised?.kind === 'limits' ? pendingDeadline(subject, promised) : undefined;
    const wasLost = promised !== undefined && predictionIn(before)?.works !== true;
    const back = phase.kind === 'return' && wasLost ? deadlineOfReturn(subject, promised) : undefined;
    promises.push(promiseOf(subject, [pending, back]));
  }
  return promises;
}

function promiseOf(subject: Subject, earlier: readonly (Deadline | undefined)[]): Promised {
  const { series, phase, prediction } = subject;
  const { works, transitionMs, atWorst, mayBeLost, because } = prediction;
  if (prediction.isAvoidable) {
    return limitsOf(subject, [], [], `another apiserver works, so clients must get there, but ${because}`);
  }
  if (works === false) {
    // After the healing of another fault, it is uncertain from when.
    const fromMs = phase.kind === 'fault' ? phase.since.toMs + transitionMs + noticeOfLoss(series) : Infinity;
    return { kind: 'loss', fromMs, untilMs: lostUntilMs(subject), because };
  }
  if (works === undefined && !atWorst && mayBeLost !== undefined) {
    const interruption = {
      ms: GENEROUS_MS,
      times: 1,
      because: `an outage ends by itself, or else lasts until the healing: at worst, ${mayBeLost}`,
    };
    return { ...limitsOf(subject, earlier, [interruption], undefined), mayBeLost };
  }
  if (works === undefined && !atWorst)
    return { kind: 'not judged', because: `the design promises nothing: ${because}` };
  if (
    isOfOneHost(series.definition) &&
    phase.kind !== 'fault' &&
    !earlier.some((one) => one?.after === 'healing')
  ) {
    return {
      kind: 'not judged',
      because: 'clients do not use it directly, and it does not have to come back',
    };
  }
  const withinMs = atWorst?.kind === 'unknown' ? atWorst.ms : works ? transitionMs : 0;
  const own: Deadline | undefined =
    withinMs > 0 && phase.kind === 'fault'
      ? {
          ...{ after: 'fault', since: phase.since, withinMs: withinMs + noticeMs(series.definition) },
          because: atWorst ? `${atWorst.because}; ${because}` : because,
        }
      : undefined;
  const allowances = [
    ...allowancesOfFault(subject),
    ...allowancesOfReturn(subject),
    ...staleConnections(subject),
  ];
  return limitsOf(subject, [...earlier, own], allowances, phase.kind === 'fault' ? because : undefined);
}

/**
 * An apiserver checks etcd only when it is asked, so its last good result lasts until the next request, too
 * (fixtures/runs/cases/livez-without-quorum.jsonl.gz: /livez answered 3.4 s after the loss of the quorum).
 */
function noticeOfLoss({ definition: { capability, intervalMs } }: Series): number {
  return capability === 'api' || capability === 'apiserver' ? 2 * intervalMs : 0;
}

function allowancesOfFault(subject: Subject): readonly Allowance[] {
  const { atWorst } = subject.prediction;
  if (!atWorst || atWorst.kind === 'unknown' || atWorst.ms === 0) return [];
  // A host that gets the VIP back can be lost again.
  if (atWorst.kind === 'lost host') {
    const { record, phase } = subject;
    const formerHolders = [...phase.inForce, ...phase.recovering].flatMap(({ beganMs }) =>
      holdersAt(record, beganMs),
    );
    return [{ ...atWorst, times: 1 + returnsOfVip(subject, formerHolders) }];
  }
  return [{ ...atWorst, times: handovers(subject, true), isHandover: true }];
}

function limitsOf(
  { series: { definition }, phase }: Subject,
  deadlines: readonly (Deadline | undefined)[],
  allowances: readonly Allowance[],
  because: string | undefined,
): Limits {
  const { timeoutMs } = definition;
  const [deadline] = deadlines
    .filter((one) => one !== undefined)
    .toSorted((one, other) => dueMs(other) - dueMs(one));
  const granted = allowances.filter(({ times }) => times > 0);
  const lengthOf = ({ ms }: Allowance): number => ms + noticeMs(definition);
  const restMs = Math.max(0, phase.untilMs - Math.max(phase.fromMs, deadline ? dueMs(deadline) : -Infinity));
  const reasons = [deadline?.because ?? because, ...granted.map((one) => one.because)];
  const costOf = (one: Allowance): number =>
    one.times * (one.isHandover && definition.connection === 'new' ? noticeMs(definition) : lengthOf(one));
  const longestMs = Math.max(timeoutMs, ...granted.map(lengthOf));
  const sumMs = granted.reduce((sum, one) => sum + costOf(one), timeoutMs + TOLERATED_SHARE * restMs);
  return {
    kind: 'limits',
    deadline,
    longestMs,
    totalMs: Math.max(longestMs, sumMs),
    because: reasons.filter((one) => one !== undefined).join('; ') || 'nothing disturbs clients',
  };
}

/** A deadline outlasts its phase, except for API clients that have recovered, or did not notice the fault. */
function pendingDeadline({ series, phase }: Subject, { deadline }: Limits): Deadline | undefined {
  if (!deadline || dueMs(deadline) <= phase.fromMs) return undefined;
  if (!THROUGH_VIP.has(series.definition.capability) || deadline.after === 'healing') return deadline;
  const last = series.outages.findLast(({ startMs }) => startMs < phase.fromMs);
  const endMs = last ? (last.endMs ?? Infinity) : -Infinity;
  const isOver =
    endMs > deadline.since.fromMs
      ? endMs < phase.fromMs - MERGE_GAP_MS
      : phase.kind === 'return' && phase.fromMs - deadline.since.toMs > UNNOTICED_MS;
  return isOver ? undefined : deadline;
}
