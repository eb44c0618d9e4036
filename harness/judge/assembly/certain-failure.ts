// Decides whether the verdict of a scenario that is still running is certain, so that the run need not wait any longer.
import type { ScenarioRecord } from '../../record/events.ts';
import { matchesWildcard } from '../../util/text.ts';
import { isClientProbe } from '../timeline/clients.ts';
import { probeSeriesOf } from '../timeline/scenario-view.ts';
import { limitsKept } from '../verdict/checks/limits-kept.ts';
import { outagesEnded } from '../verdict/checks/outages-ended.ts';
import { judgeScenario } from './judge.ts';
import { findSlowSettings } from '../verdict/user-files/slow-settings.ts';
import { acceptedMs } from '../verdict/violations/acceptance.ts';
import type { Violation } from '../result/violations.ts';

/** The load of the machine is recorded late, and could still excuse a smaller excess. */
const MIN_EXCESS_MS = 2_000;

/**
 * Returns an outage that has outlasted one of the user's limits, and whose cause or setting the report will name. The outage must also have
 * outlasted every weakness that may break a limit, because it could still end by itself and be accepted.
 */
export function findCertainFailure(record: ScenarioRecord): Violation | undefined {
  const result = judgeScenario(record);
  const { accept = [], lint } = record.run;
  const lengthsMs = accept
    .filter(({ scenario, overLimits }) => overLimits && matchesWildcard(result.name, scenario))
    .map(acceptedMs);
  return result.violations?.find((violation) => {
    const { check, measured, causes } = violation;
    if (check !== limitsKept.name || !measured) return false;
    const isOver = measured.lowerMs >= Math.max(measured.limitMs, ...lengthsMs) + MIN_EXCESS_MS;
    const hasSetting = lint && findSlowSettings([{ ...result, violations: [violation] }], {}).length > 0;
    return isOver && (causes !== undefined || hasSetting === true);
  });
}

/**
 * Whether a client that has worked is still failing, and has not yet broken a limit.
 * @param recovering the series whose outage may still go on. A running record lacks their latest timeouts, so it can seem to have ended.
 */
export function hasUndecidedOutage(record: ScenarioRecord, recovering: readonly string[] = []): boolean {
  const { breaches = [] } = outagesEnded.judge(record) ?? {};
  const clients = probeSeriesOf(record).flatMap(({ definition }) =>
    isClientProbe(definition) ? definition.name : [],
  );
  const open = [
    ...breaches.flatMap(({ verdict, probe }) => (verdict === 'inconclusive' ? probe : [])),
    ...recovering.filter((name) => clients.includes(name)),
  ];
  const { violations = [] } = open.length > 0 ? judgeScenario(record) : {};
  const isBroken = (probe: string | undefined): boolean =>
    violations.some((one) => one.probe === probe && one.disruption?.end === 'not ended');
  return !open.every(isBroken);
}
