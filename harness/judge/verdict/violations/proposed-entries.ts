// Proposes the entries of holdfast.yaml that would accept the violations of a run.
import { LINT_RULES } from '../../../lint/index.ts';
import { CAUSES } from '../causes/index.ts';
import { countsTowardsVerdict, type ScenarioResult } from '../../result/result.ts';
import { acceptableLengthMs } from './acceptance.ts';
import type { Violation } from '../../result/violations.ts';
import { isAccepted } from './violations.ts';

/** An entry of `accept`, without its reason. */
export interface ProposedEntry {
  readonly id: string;
  readonly where: string;
  readonly upTo: string;
  readonly overLimits?: true;
}

/** Returns one entry for each cause in each scenario, with the longest measured length rounded up to the next second. */
export function proposeEntries(scenarios: readonly ScenarioResult[]): readonly ProposedEntry[] {
  const open = scenarios.flatMap((scenario) =>
    openViolationsOf(scenario).flatMap((violation) => {
      const ms = proposedLengthMs(violation, scenario);
      if (ms === undefined) return [];
      return (violation.causes ?? []).map((id) => ({ id, where: scenario.name, ms, check: violation.check }));
    }),
  );
  return [...Map.groupBy(open, ({ id, where }) => `${id} ${where}`).values()].flatMap((same) => {
    const longestMs = Math.max(...same.map(({ ms }) => ms));
    return same.slice(0, 1).map(({ id, where }) => ({
      id,
      where,
      upTo: longestMs === Infinity ? 'repair' : `${Math.floor(longestMs / 1000) + 1}s`,
      ...(same.some(({ check }) => check === 'limits-kept') && { overLimits: true as const }),
    }));
  });
}

/** Whether the scenario would still fail with the proposed entries. */
export function hasUnacceptableViolation(scenario: ScenarioResult): boolean {
  return openViolationsOf(scenario).some((one) => proposedLengthMs(one, scenario) === undefined);
}

function openViolationsOf(scenario: ScenarioResult): readonly Violation[] {
  return countsTowardsVerdict(scenario) ? (scenario.violations ?? []).filter((one) => !isAccepted(one)) : [];
}

function proposedLengthMs(violation: Violation, scenario: ScenarioResult): number | undefined {
  const { causes = [] } = violation;
  return causes.length > 0 && causes.every(isLastingCause)
    ? acceptableLengthMs(violation, scenario)
    : undefined;
}

/** An entry for a busy machine, or for something that is broken now, would hide the next failure. */
function isLastingCause(id: string): boolean {
  const rule = LINT_RULES.get(id);
  return CAUSES.some(({ name }) => name === id) || (rule !== undefined && !rule.isBrokenNow);
}
