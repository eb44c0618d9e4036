// Applies the known weaknesses that the user has accepted. Their violations stay in the result, but no longer fail the scenario.
import type { AcceptedWeakness } from '../../domain/weakness.ts';
import { matchesWildcard } from '../../util/text.ts';
import type { RequirementVerdict } from '../check.ts';
import type { ScenarioResult } from '../result.ts';
import { spansOverlap } from '../timelines/span.ts';
import { worstVerdict } from '../verdict.ts';
import type { Violation } from './schema.ts';
import { byViolationSeverity, isAccepted, violationTimeSpan } from './violations.ts';

/**
 * @param doubts the requirements that the checks could not decide. They are passed separately, because the verdict of a failed check hides
 * them.
 */
export function applyAcceptedWeaknesses(
  result: ScenarioResult,
  accept: readonly AcceptedWeakness[],
  doubts: readonly RequirementVerdict[],
): ScenarioResult {
  const entries = accept
    .filter(({ scenario }) => matchesWildcard(result.name, scenario))
    .toSorted((one, other) => other.upToMs - one.upToMs);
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

/**
 * Whether an inconclusive requirement is about the same outage as an accepted violation. One outage can break one limit, and be just at the
 * limit of another probe or check.
 */
function isSameOutage(doubt: RequirementVerdict, violation: Violation): boolean {
  return (
    doubt.verdict === 'inconclusive' &&
    doubt.subject === violation.subject &&
    (doubt.measured?.upperMs ?? Infinity) <= (violation.acceptance?.upToMs ?? 0) &&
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
  const { causes = [] } = violation;
  const usable = entries.filter(({ isBuiltIn }) => !isBuiltIn || violation.check !== 'limits-kept');
  const matching = causes.flatMap((name) => usable.find(({ cause }) => cause === name) ?? []);
  const [strictest] = matching.toSorted((one, other) => one.upToMs - other.upToMs);
  const lengthMs = acceptableLengthMs(violation, result);
  if (!strictest || matching.length < causes.length || lengthMs === undefined) return undefined;
  const { upToMs, reason } = strictest;
  return { isAccepted: lengthMs <= upToMs, lengthMs, upToMs, reason };
}

/**
 * Returns the longest time that a violation may have lasted. Returns undefined if the violation cannot be accepted: it harmed data, has no
 * known cause, or did not end.
 */
export function acceptableLengthMs(violation: Violation, result: ScenarioResult): number | undefined {
  const { harm, subject, disruption, measured, moment, causes } = violation;
  if (harm === 'data' || subject === 'steady state' || !causes) return undefined;
  if (disruption) return disruption.upperMs;
  if (measured) return measured.upperMs ?? measured.lowerMs;
  const effectsMs = (result.causes ?? []).flatMap(({ name, effectMs }) =>
    causes.includes(name) ? effectMs : [],
  );
  return Math.max(moment?.toMs === undefined ? 0 : moment.toMs - moment.fromMs, ...effectsMs);
}
