// Makes a promise for every phase of a series, so that every moment of the record has a limit, or a reason why it has none.
import { hasVipHolder } from '../../domain/facts.ts';
import { THROUGH_VIP } from '../../record/capabilities.ts';
import type { ScenarioRecord } from '../../record/events.ts';
import { slowest, sumOf, term, type Terms } from '../../model/budget.ts';
import { capabilityOf, type Prediction } from '../../model/prediction.ts';
import { ETCD_CHECK_MS } from '../../model/timers.ts';
import { GENEROUS } from '../../model/worst-case.ts';
import { noticeTerms, type Series, seriesOf } from '../scenario-view.ts';
import { MERGE_GAP_MS } from '../timelines/series.ts';
import { holdersAt } from '../timelines/vip-view.ts';
import { deadlineOfReturn, readyTimes } from './coming-back.ts';
import { lostUntilMs } from './end-of-hang.ts';
import type { Phase } from './phases.ts';
import {
  type Allowance,
  type Deadline,
  deadlineOf,
  dueMs,
  isOfOneHost,
  type Limits,
  type Promised,
  type Subject,
} from './promise.ts';
import { allowancesOfReturn, handovers, returnsOfVip } from './return-costs.ts';
import { staleConnections } from './stale-connections.ts';

/**
 * This share of the requests may always fail, in addition to one outage shorter than the timeout. Clients that retry do not notice such
 * failures.
 */
const TOLERATED_SHARE = 0.02;

/** Returns one promise for each phase. */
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
    // In a phase that starts with the healing of another fault, it is uncertain from when requests must fail.
    const fromMs = phase.kind === 'fault' ? phase.since.toMs + transitionMs + noticeOfLoss(series) : Infinity;
    return { kind: 'loss', fromMs, untilMs: lostUntilMs(subject), because };
  }
  if (works === undefined && !atWorst && mayBeLost !== undefined) {
    const interruption = {
      terms: GENEROUS,
      times: 1,
      because: `the design may not survive this fault: at worst, ${mayBeLost}`,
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
  const recovery = atWorst?.kind === 'unknown' ? atWorst.terms : works ? prediction.terms : [];
  const own =
    sumOf(recovery) > 0 && phase.kind === 'fault'
      ? deadlineOf(subject, 'fault', recovery, atWorst ? `${atWorst.because}; ${because}` : because)
      : undefined;
  const allowances = [
    ...allowancesOfFault(subject),
    ...allowancesOfReturn(subject),
    ...staleConnections(subject),
  ];
  return limitsOf(subject, [...earlier, own], allowances, phase.kind === 'fault' ? because : undefined);
}

/**
 * Returns how long health probes may still succeed after a loss. An apiserver checks etcd only on request, so its last good result lasts
 * until the next request (test/fixtures/runs/cases/livez-without-quorum.jsonl.gz: /livez answered 3.4 s after the loss of the quorum).
 */
function noticeOfLoss({ definition: { capability, intervalMs } }: Series): number {
  return capability === 'api' || capability === 'apiserver' ? 2 * intervalMs : 0;
}

function allowancesOfFault(subject: Subject): readonly Allowance[] {
  const { atWorst } = subject.prediction;
  if (!atWorst || atWorst.kind === 'unknown' || atWorst.ms === 0) return [];
  // A host that gets the VIP back can be lost again (test/fixtures/runs/cases/holder-lost-again-and-again.jsonl.gz).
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
  const notice = noticeTerms(definition);
  const restMs = Math.max(0, phase.untilMs - Math.max(phase.fromMs, deadline ? dueMs(deadline) : -Infinity));
  const reasons = [deadline?.because ?? because, ...granted.map((one) => one.because)];
  const costOf = ({ terms, times, isHandover }: Allowance): Terms => {
    const once =
      isHandover && definition.connection === 'new'
        ? term('requests under way at a change of holder', sumOf(notice))
        : [...terms, ...notice];
    return times === 1 ? once : once.map(({ name, ms }) => ({ name: `${times} × ${name}`, ms: times * ms }));
  };
  const timeout = term('request timeout', timeoutMs);
  const longest = slowest(timeout, ...granted.map(({ terms }) => [...terms, ...notice]));
  const tolerated = term(`${100 * TOLERATED_SHARE} % of the time`, TOLERATED_SHARE * restMs);
  const total = slowest(longest, [...granted.flatMap(costOf), ...timeout, ...tolerated]);
  return {
    kind: 'limits',
    deadline,
    longestMs: sumOf(longest),
    totalMs: sumOf(total),
    terms: { longestMs: longest, totalMs: total },
    because: reasons.filter((one) => one !== undefined).join('; ') || 'nothing disturbs clients',
  };
}

/**
 * Returns the previous phase's deadline if it still applies. API clients get an earlier deadline once the failover is over and the fault is
 * healed. Their samples must not influence this, or an earlier failure would excuse a later failure.
 */
function pendingDeadline(subject: Subject, before: Limits): Deadline | undefined {
  const { series, phase } = subject;
  const { deadline } = before;
  if (!deadline || dueMs(deadline) <= phase.fromMs) return undefined;
  if (!THROUGH_VIP.has(series.definition.capability) || deadline.after === 'healing') return deadline;
  if (phase.kind === 'baseline') return undefined;
  const isOver = phase.kind === 'return' && phase.inForce.length === 0 && hasFailedOver(subject, deadline);
  const back = isOver ? deadlineOfReturn(subject, before) : undefined;
  return back && dueMs(back) < dueMs(deadline) ? back : deadline;
}

/** Whether the VIP had settled on a host with a working apiserver when the healing began. */
function hasFailedOver({ record, phase }: Subject, { since }: Deadline): boolean {
  if (phase.fromMs - since.toMs <= ETCD_CHECK_MS) return false;
  if (!hasVipHolder(record.run.topology)) return true;
  const time = { fromMs: phase.fromMs - MERGE_GAP_MS, toMs: phase.fromMs };
  const ready = readyTimes(record, 'apiserver', time);
  const isProbed = (host: string): boolean =>
    seriesOf(record).some(
      ({ definition, samples }) =>
        definition.capability === 'apiserver' && definition.host === host && samples.length > 0,
    );
  const hit = phase.fault?.prepared.target.split(',') ?? [];
  const works = (host: string): boolean =>
    isProbed(host) ? ready.get(host) === time.fromMs : !hit.includes(host);
  return holdersAt(record, time.toMs).some(
    (host) => holdersAt(record, time.fromMs).includes(host) && works(host),
  );
}
