// Decides which violations a proven cause explains: the cause must be able to harm the violation's subject, and their times must match.
import { schedulingRecoveryMs } from '../../../model/timers.ts';
import type { ScenarioRecord } from '../../../record/events.ts';
import { matchesWildcard } from '../../../util/text.ts';
import { healingSpan, steadyAfterMs } from '../../promise/recovery-deadline.ts';
import type { ScenarioResult } from '../../result/result.ts';
import { injectedFaults, recordEndMs } from '../../timeline/scenario-view.ts';
import { spansOverlap, type Span } from '../../timeline/span.ts';
import { areWindowsOpenThroughout, windowAfter } from '../../timeline/window.ts';
import type { Violation } from '../../result/violations.ts';
import { type Cause, type CauseProof, proofSpan } from './cause.ts';

interface ProvenCause {
  readonly cause: Cause;
  readonly proof: CauseProof;
}

export interface CauseWithViolations extends ProvenCause {
  readonly violations: readonly Violation[];
}

/**
 * Tolerance for matching a proof with a violation. Probes notice the same event at different times, and a request can fail that began
 * before the event.
 */
const MATCH_TOLERANCE_MS = 3_000;
/** Before and after the events of a proof, clients can wait this long for an election, the move of the VIP and a new connection. */
const FAILOVER_TOLERANCE_MS = 8_000;
/** After a repair, a host or a program may also have to start. */
const REPAIR_TOLERANCE_MS = 15_000;
/** These clients wait for no kubelet or controller once the cause is gone, and are served when the cluster is steady. */
const SERVED_WHEN_STEADY: readonly Violation['subject'][] = ['api', 'service', 'dns'];

/**
 * Matches the proven causes with the violations. Leaves out causes that explain no violation, and causes that follow from another cause,
 * which then takes over their violations.
 */
export function matchCausesToViolations(
  causes: readonly Cause[],
  record: ScenarioRecord,
  result: ScenarioResult,
): readonly CauseWithViolations[] {
  const proven = causes.flatMap((cause) => {
    const proof = cause.prove(record, result);
    return proof ? { cause, proof } : [];
  });
  const specific = proven.filter(({ cause }) => !cause.isFallback);
  const explained = (result.violations ?? []).map((violation) => {
    const by = causesExplaining(violation, specific, record);
    return { violation, by: by.length > 0 ? by : causesExplaining(violation, proven, record) };
  });
  const claims = proven
    .map((one) => ({
      ...one,
      violations: explained.flatMap(({ violation, by }) => (by.includes(one) ? violation : [])),
    }))
    .filter(({ violations }) => violations.length > 0);
  // If several causes claim all others as their consequences, the first in the list wins.
  const root = claims.find(({ cause }) => cause.consequences === 'all');
  const follows = (one: CauseWithViolations, other: CauseWithViolations): boolean =>
    one !== other &&
    !one.cause.wasThereBefore &&
    (root ? other === root : other.cause.consequences?.includes(one.cause.name) === true);
  return claims
    .filter((one) => !claims.some((other) => follows(one, other)))
    .map((claim) => ({
      ...claim,
      violations: claims.flatMap((one) => (one === claim || follows(one, claim) ? one.violations : [])),
    }));
}

/**
 * Returns the causes that explain a violation. An outage that lasts much longer than all its known causes must have a further cause, so it
 * stays unexplained.
 */
function causesExplaining(
  violation: Violation,
  proven: readonly ProvenCause[],
  record: ScenarioRecord,
): readonly ProvenCause[] {
  const { moment, subject, harm, disruption, measured } = violation;
  const candidates = proven.filter(({ cause }) => cause.explains.some((one) => one === subject));
  if (!moment) return candidates;
  const { fromMs, toMs: endMs = recordEndMs(record) } = moment;
  // The part of an outage that lasted beyond its phase is judged in the next phase.
  const isCut = harm === 'outage' && measured !== undefined && measured.upperMs === undefined;
  const time = { fromMs, toMs: isCut ? Math.min(endMs, fromMs + measured.lowerMs) : endMs };
  const lateMs = harm === 'outage' ? delayedEffectsMs(violation, time, record) : 0;
  const isCoveredBy = (some: readonly ProvenCause[]): boolean => {
    const times = some.map(({ proof }) => windowOfProof(proof, violation, lateMs, record));
    if (!disruption) return times.length > 0;
    return areWindowsOpenThroughout(times, time);
  };
  // Causes that only touch the end of the violation, or are near it, count only if the overlapping causes do not cover it.
  const core = { fromMs, toMs: Math.max(fromMs, time.toMs - MATCH_TOLERANCE_MS) };
  const nearby = { fromMs: fromMs - MATCH_TOLERANCE_MS - lateMs, toMs: time.toMs + MATCH_TOLERANCE_MS };
  const [during = [], near = []] = [core, nearby].map((span) =>
    candidates.filter(({ proof }) => spansOverlap(proofSpan(proof), span)),
  );
  // An accepted cause covers a short outage wherever it would cover a long one. Otherwise more failures could turn a failure into a pass.
  const accepted = (record.run.accept ?? []).filter(({ scenario }) =>
    matchesWildcard(record.started.scenario, scenario),
  );
  const within = candidates.filter(
    (one) => accepted.some(({ cause }) => cause === one.cause.name) && disruption && isCoveredBy([one]),
  );
  return [during, near, within].find(isCoveredBy) ?? [];
}

/** Returns the time within which a cause can harm the subject of this violation. */
function windowOfProof(
  proof: CauseProof,
  { harm, subject }: Violation,
  lateMs: number,
  record: ScenarioRecord,
): Span {
  const { fromMs, toMs } = proofSpan(proof);
  const isRepaired = injectedFaults(record).some((fault) =>
    spansOverlap(healingSpan(fault), { fromMs: toMs - MATCH_TOLERANCE_MS, toMs }),
  );
  const toleranceMs = (isRepaired ? REPAIR_TOLERANCE_MS : FAILOVER_TOLERANCE_MS) + lateMs;
  const steadyMs = SERVED_WHEN_STEADY.includes(subject)
    ? steadyAfterMs(record, { fromMs, toMs }) + MATCH_TOLERANCE_MS
    : Infinity;
  const timerMs = harm === 'recovery' ? MATCH_TOLERANCE_MS : toleranceMs;
  const window = windowAfter({ fromMs, toMs }, timerMs, FAILOVER_TOLERANCE_MS);
  return { ...window, toMs: Math.min(window.toMs, steadyMs) };
}

/**
 * Returns how long an outage can outlast its cause. Kubelets and controllers are slow to notice that the API is down or back, and programs
 * need time to start after a healing.
 */
function delayedEffectsMs(
  { subject, check }: Violation,
  { fromMs, toMs }: Span,
  record: ScenarioRecord,
): number {
  const includesRecovery =
    check === 'limits-kept' &&
    injectedFaults(record).some(({ healingMs = Infinity }) => fromMs < healingMs && healingMs < toMs);
  return SERVED_WHEN_STEADY.includes(subject) && !includesRecovery
    ? 0
    : schedulingRecoveryMs(record.run.topology);
}
