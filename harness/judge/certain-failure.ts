// Decides whether a scenario that is still running has failed for a known reason, so that its faults need not stay any longer.
import type { ScenarioRecord } from '../record/events.ts';
import { matchesWildcard } from '../util/text.ts';
import { limitsKept } from './checks/limits-kept.ts';
import { judgeScenario } from './results/judge.ts';
import { findSlowSettings } from './user-files/slow-settings.ts';
import type { Violation } from './violations/schema.ts';

/** The load of the machine is recorded late, and could still excuse a smaller excess. */
const MIN_EXCESS_MS = 2_000;

/**
 * Returns an outage that has outlasted one of the user's limits, and whose cause or setting the report will name. The outage must also have
 * outlasted every accepted weakness of the scenario, because an early healing would make it look short enough.
 */
export function findCertainFailure(record: ScenarioRecord): Violation | undefined {
  const result = judgeScenario(record);
  const { accept = [], lint } = record.run;
  const acceptedMs = accept
    .filter(({ scenario, isBuiltIn }) => !isBuiltIn && matchesWildcard(result.name, scenario))
    .map(({ upToMs }) => upToMs);
  return result.violations?.find((violation) => {
    const { check, measured, causes } = violation;
    if (check !== limitsKept.name || !measured) return false;
    const isOver = measured.lowerMs >= Math.max(measured.limitMs, ...acceptedMs) + MIN_EXCESS_MS;
    const hasSetting = lint && findSlowSettings([{ ...result, violations: [violation] }], {}).length > 0;
    return isOver && (causes !== undefined || hasSetting === true);
  });
}
