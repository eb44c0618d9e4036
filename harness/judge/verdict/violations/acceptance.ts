// Applies the known weaknesses that the user has accepted. Their violations stay in the result, but no longer fail the scenario.
import type { AcceptedWeakness } from '../../../domain/weakness.ts';
import { matchesWildcard } from '../../../util/text.ts';
import type { ScenarioResult } from '../../result/result.ts';
import { spansOverlap } from '../../timeline/span.ts';
import { type Verdict, worstVerdict } from '../../result/verdict.ts';
import type { ClientOutage, Violation } from '../../result/violations.ts';
import { byViolationSeverity, isAccepted, violationTimeSpan } from './violations.ts';

const LIMITS_CHECK = 'limits-kept';

export type Doubt = Violation & { readonly verdict: Verdict };

/**
 * @param doubts the requirements that the checks could not decide. They are passed separately, because the verdict of a failed check hides
 * them.
 */
export function applyAcceptedWeaknesses(
  result: ScenarioResult,
  accept: readonly AcceptedWeakness[],
  doubts: readonly Doubt[],
): ScenarioResult {
  const entries = accept
    .filter(({ scenario }) => matchesWildcard(result.name, scenario))
    .toSorted((one, other) => acceptedMs(other) - acceptedMs(one) || 0);
  if (entries.length === 0 || !result.violations) return result;
  const violations = result.violations
    .map((one) => ({ ...one, acceptance: findAcceptance(one, result, entries) }))
    .toSorted(byViolationSeverity);
  const checks = result.checks.map((check) => {
    const own = violations.filter((one) => one.check === check.name);
    return own.length > 0 && own.every(isAccepted) ? { ...check, accepted: true as const } : check;
  });
  const remaining = [
    ...checks.filter(({ accepted }) => !accepted),
    ...doubts.filter((doubt) => !violations.some((one) => isSameOutage(doubt, one))),
  ];
  return { ...result, violations, checks, verdict: worstVerdict(remaining.map(({ verdict }) => verdict)) };
}

export function acceptedMs({
  upToMs,
  untilRepair,
}: {
  upToMs: number;
  untilRepair?: boolean | undefined;
}): number {
  return untilRepair ? Infinity : upToMs;
}

/**
 * Whether an inconclusive requirement is about the same outage as an accepted violation. One outage can break one limit, and be just at the
 * limit of another probe or check.
 */
function isSameOutage(doubt: Doubt, violation: Violation): boolean {
  const { acceptance, subject, check } = violation;
  if (!acceptance || doubt.verdict !== 'inconclusive' || doubt.subject !== subject) return false;
  return (
    (doubt.check !== LIMITS_CHECK || check === LIMITS_CHECK) &&
    doubt.measured !== undefined &&
    (acceptableLengthMs(doubt, {}) ?? NaN) <= acceptedMs(acceptance) &&
    spansOverlap(violationTimeSpan(doubt), violationTimeSpan(violation))
  );
}

/**
 * Finds the acceptance of a violation. Every cause of the violation needs an accepted weakness.
 * @param entries the accepted weaknesses, the longest accepted outage first
 */
function findAcceptance(
  violation: Violation,
  result: ScenarioResult,
  entries: readonly AcceptedWeakness[],
): Violation['acceptance'] {
  const { causes = [], check, disruption } = violation;
  const usable = entries.filter(({ overLimits }) => overLimits === true || check !== LIMITS_CHECK);
  const matching = causes.flatMap((name) => usable.find(({ cause }) => cause === name) ?? []);
  const strictest = entries.findLast((entry) => matching.includes(entry));
  const neededMs = acceptableLengthMs(violation, result);
  if (!strictest || matching.length < causes.length || neededMs === undefined) return undefined;
  const { upToMs, untilRepair, reason } = strictest;
  const lengthMs = disruption?.upperMs ?? neededMs;
  return { isAccepted: neededMs <= acceptedMs(strictest), lengthMs, upToMs, untilRepair, reason };
}

/**
 * Returns the longest time that a violation may have lasted, which is Infinity if only the repair ended it. Returns undefined if the
 * violation cannot be accepted, because it harmed data or did not end.
 */
export function acceptableLengthMs(
  violation: Violation,
  result: Pick<ScenarioResult, 'causes'>,
): number | undefined {
  const { harm, subject, disruption, measured, moment, causes = [] } = violation;
  if (harm === 'data' || subject === 'steady state') return undefined;
  if (disruption) return disruption.upperMs && (isEndedByOthers(disruption) ? Infinity : disruption.upperMs);
  if (measured) return measured.upperMs ?? measured.lowerMs;
  const effectsMs = (result.causes ?? []).flatMap(({ name, effectMs }) =>
    causes.includes(name) ? effectMs : [],
  );
  return Math.max(moment?.toMs === undefined ? 0 : moment.toMs - moment.fromMs, ...effectsMs);
}

function isEndedByOthers({ end }: ClientOutage): boolean {
  return end === 'with the repair' || end === 'with the boot';
}
