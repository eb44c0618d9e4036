// Makes a promise for every phase of a series, so that every moment of the record has a limit, or a reason why it has none.
import { hasVipHolder } from '../../domain/facts.ts';
import { capabilityMeasuredBy, type CapabilityPrediction } from '../../model/prediction.ts';
import { sumOfTermsMs } from '../../model/time-limit.ts';
import { MAX_ETCD_CHECK_DELAY_MS } from '../../model/timers.ts';
import { FALLBACK_LIMIT_TERMS } from '../../model/worst-case.ts';
import { CAPABILITIES_THROUGH_VIP } from '../../record/capabilities.ts';
import type { ScenarioRecord } from '../../record/events.ts';
import { ALWAYS_MERGED_PAUSE_MS } from '../../record/failure-groups.ts';
import type { ScenarioPhase } from './expectations/predictions.ts';
import { probeSeriesOf, type ProbeSeries } from '../timeline/scenario-view.ts';
import type { Span } from '../timeline/span.ts';
import { vipHoldersAt } from '../timeline/vip-view.ts';
import { allowancesForChecksThroughBalancer } from './check-through-balancer.ts';
import { mustFailUntilMs } from './end-of-hang.ts';
import { makeLimitsPromise } from './outage-limits.ts';
import { allowancesForPodNetworkStart } from './pod-network-start.ts';
import {
  type OutageAllowance,
  type RecoveryDeadline,
  makeRecoveryDeadline,
  deadlineEndMs,
  probesSingleHost,
  type LimitsPromise,
  type DesignPromise,
  type PromiseContext,
} from './promise.ts';
import { deadlineAfterHealing, readyTimesByHost } from './recovery-deadline.ts';
import { allowancesForHostReturn, vipFailbacksMs, vipHandoverWindows } from './return-costs.ts';
import { staleConntrackAllowances } from './stale-connections.ts';

/** Returns one promise for each phase. */
export function promisesForSeries(
  record: ScenarioRecord,
  series: ProbeSeries,
  phases: readonly ScenarioPhase[],
): readonly DesignPromise[] {
  const predictionIn = (phase: ScenarioPhase | undefined): CapabilityPrediction | undefined =>
    phase?.predictions.find(({ capability }) => capability === capabilityMeasuredBy(series.definition));
  const predictionUnder: PromiseContext['predictionUnder'] = (fault) =>
    predictionIn(phases.find((one) => one.fault === fault));
  const promises: DesignPromise[] = [];
  for (const [index, phase] of phases.entries()) {
    const prediction = predictionIn(phase);
    const [before, promised] = [phases[index - 1], promises.at(-1)];
    if (!prediction) {
      promises.push({ kind: 'not judged', because: 'the design says nothing about it' });
      continue;
    }
    const subject = { record, series, phase, prediction, predictionUnder };
    const pending = promised?.kind === 'limits' ? inheritedDeadline(subject, promised) : undefined;
    const wasLost = promised !== undefined && predictionIn(before)?.works !== true;
    const back = phase.kind === 'return' && wasLost ? deadlineAfterHealing(subject, promised) : undefined;
    promises.push(promiseForPhase(subject, [pending, back]));
  }
  return promises;
}

function promiseForPhase(
  subject: PromiseContext,
  earlier: readonly (RecoveryDeadline | undefined)[],
): DesignPromise {
  const { series, phase, prediction } = subject;
  const { works, transitionMs, atWorst, mayBeLost, because } = prediction;
  if (prediction.isAvoidable) {
    return makeLimitsPromise(
      subject,
      [],
      [],
      `another apiserver works, so clients must get there, but ${because}`,
    );
  }
  if (works === false) {
    // In a phase that starts with the healing of another fault, it is uncertain from when requests must fail.
    const fromMs = phase.kind === 'fault' ? phase.since.toMs + transitionMs : Infinity;
    return { kind: 'loss', fromMs, untilMs: mustFailUntilMs(subject), because };
  }
  if (works === undefined && !atWorst && mayBeLost !== undefined) {
    const interruption = {
      terms: FALLBACK_LIMIT_TERMS,
      windows: [whileInForce(subject)],
      because: `the design may not survive this fault: at worst, ${mayBeLost}`,
    };
    return { ...makeLimitsPromise(subject, earlier, [interruption], undefined), mayBeLost };
  }
  if (works === undefined && !atWorst)
    return { kind: 'not judged', because: `the design promises nothing: ${because}` };
  if (
    probesSingleHost(series.definition) &&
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
    sumOfTermsMs(recovery) > 0 && phase.kind === 'fault'
      ? makeRecoveryDeadline(subject, 'fault', recovery, atWorst ? `${atWorst.because}; ${because}` : because)
      : undefined;
  const allowances = [
    ...allowancesDuringFault(subject),
    ...allowancesForHostReturn(subject),
    ...allowancesForChecksThroughBalancer(subject),
    ...staleConntrackAllowances(subject),
    ...allowancesForPodNetworkStart(subject),
  ];
  return makeLimitsPromise(
    subject,
    [...earlier, own],
    allowances,
    phase.kind === 'fault' ? because : undefined,
  );
}

function allowancesDuringFault(subject: PromiseContext): readonly OutageAllowance[] {
  const { atWorst } = subject.prediction;
  if (!atWorst || atWorst.kind === 'unknown' || atWorst.ms === 0) return [];
  // A host that gets the VIP back can be lost again (test/fixtures/runs/cases/holder-lost-again-and-again.jsonl.gz).
  if (atWorst.kind === 'lost host') {
    const { record, phase } = subject;
    const inForce = whileInForce(subject);
    const formerHolders = [...phase.inForce, ...phase.recovering].flatMap(({ beganMs }) =>
      vipHoldersAt(record, beganMs),
    );
    const failbacks = vipFailbacksMs(subject, formerHolders).map((atMs) => ({ ...inForce, fromMs: atMs }));
    return [{ ...atWorst, windows: [inForce, ...failbacks] }];
  }
  return [{ ...atWorst, windows: vipHandoverWindows(subject, atWorst.ms, true), isHandover: true }];
}

/** A host that is slow or partly cut off can fail its clients at any time until the healing. */
function whileInForce({ phase }: PromiseContext): Span {
  return { fromMs: phase.fromMs, toMs: phase.untilMs };
}

/**
 * Returns the previous phase's deadline if it still applies. API clients get an earlier deadline once the failover is over and the fault is
 * healed. Their samples must not influence this, or an earlier failure would excuse a later failure.
 */
function inheritedDeadline(subject: PromiseContext, before: LimitsPromise): RecoveryDeadline | undefined {
  const { series, phase } = subject;
  const { deadline } = before;
  if (!deadline || deadlineEndMs(deadline) <= phase.fromMs) return undefined;
  if (!CAPABILITIES_THROUGH_VIP.has(series.definition.capability) || deadline.after === 'healing')
    return deadline;
  if (phase.kind === 'baseline') return undefined;
  const isOver = phase.kind === 'return' && phase.inForce.length === 0 && hasFailedOver(subject, deadline);
  const back = isOver ? deadlineAfterHealing(subject, before) : undefined;
  return back && deadlineEndMs(back) < deadlineEndMs(deadline) ? back : deadline;
}

/** Whether the VIP had settled on a host with a working apiserver when the healing began. */
function hasFailedOver({ record, phase }: PromiseContext, { since }: RecoveryDeadline): boolean {
  if (phase.fromMs - since.toMs <= MAX_ETCD_CHECK_DELAY_MS) return false;
  if (!hasVipHolder(record.run.topology)) return true;
  const time = { fromMs: phase.fromMs - ALWAYS_MERGED_PAUSE_MS, toMs: phase.fromMs };
  const ready = readyTimesByHost(record, 'apiserver', time);
  const isProbed = (host: string): boolean =>
    probeSeriesOf(record).some(({ definition, samples }) => definition.host === host && samples.length > 0);
  const hit = phase.fault?.prepared.target.split(',') ?? [];
  const works = (host: string): boolean =>
    !hit.includes(host) || (ready.get(host) === time.fromMs && isProbed(host));
  return vipHoldersAt(record, time.toMs).some(
    (host) => vipHoldersAt(record, time.fromMs).includes(host) && works(host),
  );
}
