// Finds the settings that made a scenario fail although the cluster worked as designed, because the design itself is too slow.
import type { SettingPlace } from '../../../domain/topology/file-settings.ts';
import { SLOW_CHECK_THRESHOLD_MS } from '../../../lint/cluster-facts.ts';
import { sumOfTermsMs, type TimeLimitTerms } from '../../../model/time-limit.ts';
import { limitsKept } from '../checks/limits-kept.ts';
import { countsTowardsVerdict, type ScenarioResult } from '../../result/result.ts';
import type { Violation } from '../../result/violations.ts';
import { isAccepted } from '../violations/violations.ts';
import type { SlowSetting } from '../../result/user-files.ts';

/** Returns each setting once, the slowest first. */
export function findSlowSettings(
  scenarios: readonly ScenarioResult[],
  places: Readonly<Record<string, SettingPlace>>,
): SlowSetting[] {
  const all = scenarios.filter(countsTowardsVerdict).flatMap((scenario) =>
    (scenario.violations ?? [])
      .filter((one) => one.harm !== 'data' && !isAccepted(one))
      .flatMap((violation) => {
        const terms = promiseToBlame(scenario, violation);
        const main = mainSettingOf(terms);
        if (!main) return [];
        const { files = [], values = [] } = places[main.setting] ?? {};
        return { ...main, values, files, scenario: scenario.name, promisedMs: sumOfTermsMs(terms) };
      }),
  );
  return slowestOfEachSetting(all);
}

export function slowestOfEachSetting(all: readonly SlowSetting[]): SlowSetting[] {
  const slowestFirst = all.toSorted((one, other) => other.ms - one.ms);
  return [...Map.groupBy(slowestFirst, ({ setting }) => setting).values()].flatMap((same) =>
    same.slice(0, 1),
  );
}

/** Returns the terms of the promise whose length explains the violation, or no terms. */
function promiseToBlame(
  { promises = [], budget }: ScenarioResult,
  { check, probe, moment, measured }: Violation,
): TimeLimitTerms {
  if (check !== limitsKept.name) {
    // After a failover that outlasts their leases, controllers restart and nodes become NotReady. That breaks checks without a probe.
    return probe === undefined && budget && budget.totalMs > SLOW_CHECK_THRESHOLD_MS ? budget.terms : [];
  }
  const during = promises.filter(
    ({ probe: own, fromMs, untilMs }) =>
      own === probe && (!moment || (fromMs <= (moment.toMs ?? Infinity) && moment.fromMs <= untilMs)),
  );
  // If the promise was broken too, the outage has another cause than the timers.
  if (during.some(({ verdict }) => verdict === 'fail')) return [];
  const [longest = budget?.terms ?? []] = during
    .flatMap(({ terms }) => (terms?.withinMs ? [terms.withinMs] : []))
    .toSorted((one, other) => sumOfTermsMs(other) - sumOfTermsMs(one));
  return sumOfTermsMs(longest) > (measured?.limitMs ?? 0) ? longest : [];
}

/** Returns the setting with the largest share, unless the times that no setting changes are longer. */
function mainSettingOf(terms: TimeLimitTerms): Pick<SlowSetting, 'setting' | 'ms'> | undefined {
  const [{ setting, ms } = { setting: undefined, ms: 0 }] = [...Map.groupBy(terms, (term) => term.setting)]
    .map(([name, same]) => ({ setting: name, ms: sumOfTermsMs(same) }))
    .toSorted((one, other) => other.ms - one.ms);
  return setting === undefined ? undefined : { setting, ms };
}
