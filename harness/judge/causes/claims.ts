// Decides which violations a proven cause explains: those about something that it can harm, at the time of its proof.
import type { ScenarioRecord } from '../../record/events.ts';
import { schedulingReturnsMs } from '../../model/timers.ts';
import type { ScenarioResult } from '../result.ts';
import { injectedFaults, recordEndMs } from '../scenario-view.ts';
import { overlap, type Span } from '../timelines/span.ts';
import type { Violation } from '../violations/schema.ts';
import { type Cause, type Proof, timeOfProof } from './cause.ts';

interface Proven {
  readonly cause: Cause;
  readonly proof: Proof;
}

export interface Claim extends Proven {
  readonly violations: readonly Violation[];
}

/** Probes notice the same event at different times, and a request can fail that began before it. */
const NEARBY_MS = 3_000;
/** Before and after the events of a proof, clients can wait this long for an election, the move of the VIP and a new connection. */
const FAILOVER_MS = 15_000;

/** A cause that explains no violation is left out, and so is the consequence of another cause, which takes over its violations. */
export function claimsOf(
  causes: readonly Cause[],
  record: ScenarioRecord,
  result: ScenarioResult,
): readonly Claim[] {
  const proven = causes.flatMap((cause) => {
    const proof = cause.prove(record, result);
    return proof ? { cause, proof } : [];
  });
  const explained = (result.violations ?? []).map((violation) => ({
    violation,
    by: explainersOf(violation, proven, record),
  }));
  const claims = proven
    .map((one) => ({
      ...one,
      violations: explained.flatMap(({ violation, by }) => (by.includes(one) ? violation : [])),
    }))
    .filter(({ violations }) => violations.length > 0);
  // If two causes each explain all others, the first in the list remains.
  const root = claims.find(({ cause }) => cause.consequences === 'all');
  const follows = (one: Claim, other: Claim): boolean =>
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

/** An outage that lasts much longer than all its known causes has a further cause, and is unexplained. */
function explainersOf(
  violation: Violation,
  proven: readonly Proven[],
  record: ScenarioRecord,
): readonly Proven[] {
  const { moment, subject, harm, disruption, measured } = violation;
  const able = proven.filter(({ cause }) => cause.explains.some((one) => one === subject));
  if (!moment) return able;
  const { fromMs, toMs: endMs = recordEndMs(record) } = moment;
  // What lasted beyond its phase is judged there again.
  const isCut = harm === 'outage' && measured !== undefined && measured.upperMs === undefined;
  const time = { fromMs, toMs: isCut ? Math.min(endMs, fromMs + measured.lowerMs) : endMs };
  const lateMs = harm === 'outage' ? lateEffectsMs(violation, time, record) : 0;
  const afterMs = harm === 'recovery' ? NEARBY_MS : FAILOVER_MS + lateMs;
  const isCoveredBy = (some: readonly Proven[]): boolean => {
    const times = some.map(({ proof }) => timeOfProof(proof));
    if (!disruption) return times.length > 0;
    return (
      times.some((one) => one.fromMs <= fromMs + FAILOVER_MS) &&
      times.some((one) => one.toMs >= time.toMs - afterMs)
    );
  };
  // Causes that only touch its end, or are near it, count if the others are not enough.
  const core = { fromMs, toMs: Math.max(fromMs, time.toMs - NEARBY_MS) };
  const nearby = { fromMs: fromMs - NEARBY_MS - lateMs, toMs: time.toMs + NEARBY_MS };
  return (
    [core, nearby]
      .map((span) => able.filter(({ proof }) => overlap(timeOfProof(proof), span)))
      .find(isCoveredBy) ?? []
  );
}

/** Kubelets and controllers notice late that the API is gone or back. After a healing, programs have to start. */
function lateEffectsMs(
  { subject, check }: Violation,
  { fromMs, toMs }: Span,
  record: ScenarioRecord,
): number {
  const includesRecovery =
    check === 'limits-kept' &&
    injectedFaults(record).some(({ healingMs = Infinity }) => fromMs < healingMs && healingMs < toMs);
  return subject === 'api' && !includesRecovery ? 0 : schedulingReturnsMs(record.run.topology);
}
