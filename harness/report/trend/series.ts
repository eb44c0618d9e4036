// Turns the runs of one cluster into series of values that can be compared from run to run.
import {
  RANDOM_FAULTS_SCENARIO,
  type TrendMeasure,
  TREND_MEASURES,
  type TrendRun,
  takeoverPromiseKey,
} from './measures.ts';
import { median } from './statistics.ts';

/** The measures whose length another measure may reach by chance. Reads also wait for etcd whenever writes do. */
const CHANCE_BOUNDS: Readonly<Partial<Record<TrendMeasure, readonly TrendMeasure[]>>> = {
  'API write outage': ['API outage'],
  'API read outage': ['API outage', 'API write outage'],
};

export interface TrendSeriesId {
  /** Together with `name`, the group identifies the series, here and in the baseline file. */
  readonly group: string;
  readonly name: string;
  readonly scenario?: string;
  /** The measure of the series. Absent if the series is a promise of the design. */
  readonly measure?: TrendMeasure;
}

export interface TrendTimePoint {
  readonly night: TrendRun;
  /** The measured or promised time. It is Infinity if the design promises no recovery. */
  readonly ms: number;
  /** Whether the outage ended only with the repair, whose duration varies more than that of a failover. */
  readonly includesRepair?: boolean;
  /** Whether the scenario failed. It may then have ended early, so a short time does not prove an improvement. */
  readonly hasFailed?: boolean;
  /**
   * An outage of writes or reads up to this length is not a regression. Behind a load balancer, chance decides whether their connection
   * leads to the lost server.
   */
  readonly byChanceMs?: number;
}

export interface TrendOutcomePoint {
  readonly night: TrendRun;
  readonly failedChecks: readonly string[];
  /** The kinds of violations. Undefined if the scenario failed under a version of holdfast that did not record them. */
  readonly violations: readonly string[] | undefined;
}

type TrendScenarioResult = TrendRun['scenarios'][number];

/**
 * Returns a series for each promise of the design, and for each measure of each scenario.
 * @param runs the runs, oldest first
 */
export function buildTimeSeries(
  runs: readonly TrendRun[],
): { subject: TrendSeriesId; times: readonly TrendTimePoint[] }[] {
  const all = runs.flatMap((night) => [...promisedTimePoints(night), ...measuredTimePoints(night)]);
  const series = Map.groupBy(all, ({ subject }) => `${subject.group}\n${subject.name}`);
  return [...series.values()].flatMap((times) =>
    times.slice(0, 1).map(({ subject }) => ({ subject, times })),
  );
}

/**
 * Returns the failed checks and violations of each scenario in each run, keyed by scenario.
 * @param runs the runs, oldest first
 */
export function buildOutcomeSeries(
  runs: readonly TrendRun[],
): ReadonlyMap<string, readonly TrendOutcomePoint[]> {
  const all = runs.flatMap((night) =>
    [...Map.groupBy(passedOrFailedScenarios(night), ({ name }) => name)].map(([scenario, repeats]) => ({
      scenario,
      night,
      failedChecks: [...new Set(repeats.flatMap(failedChecksOf))].sort(),
      violations: repeats.some(({ verdict, violations }) => verdict === 'fail' && !violations)
        ? undefined
        : [...new Set(repeats.flatMap(({ violations = [] }) => violations))].sort(),
    })),
  );
  return Map.groupBy(all, ({ scenario }) => scenario);
}

/** Returns the failed checks of a scenario. If a failed scenario names no check, a placeholder makes it differ from a pass. */
function failedChecksOf({ verdict, failedChecks = [] }: TrendScenarioResult): readonly string[] {
  return verdict === 'fail' && failedChecks.length === 0 ? ['verdict'] : failedChecks;
}

/** Returns the scenarios that passed or failed. Inconclusive and invalid scenarios neither start nor end a regression. */
export function passedOrFailedScenarios({ scenarios }: TrendRun): TrendScenarioResult[] {
  return scenarios.filter(({ verdict }) => verdict === 'pass' || verdict === 'fail');
}

function promisedTimePoints(night: TrendRun): (TrendTimePoint & { subject: TrendSeriesId })[] {
  // Skip the takeover of the random scenario, because its targets decide whether it has a takeover at all.
  return Object.entries(night.promisesMs)
    .filter(([name]) => name !== takeoverPromiseKey(RANDOM_FAULTS_SCENARIO))
    .map(([name, ms]) => ({ subject: { group: 'design', name }, night, ms: ms === 'never' ? Infinity : ms }));
}

function measuredTimePoints(night: TrendRun): (TrendTimePoint & { subject: TrendSeriesId })[] {
  const repeatable = passedOrFailedScenarios(night).filter(({ name }) => name !== RANDOM_FAULTS_SCENARIO);
  const groups = Map.groupBy(
    repeatable,
    ({ name, predicted = 'outage' }) => `${name} (${predicted} predicted)`,
  );
  return [...groups].flatMap(([group, repeats]) => {
    const scenario = repeats[0]?.name ?? '';
    const kinds = repeats.flatMap(({ failures = [] }) => failures.map(({ api }) => api?.kind));
    const includesRepair = kinds.includes('until repair');
    const isImpaired = repeats.some(({ failures = [] }) =>
      failures.some(({ outcome, api }) => outcome === 'impaired' || api?.judged?.of === 'sum'),
    );
    const hasFailed = repeats.some(({ verdict }) => verdict === 'fail');
    return TREND_MEASURES.flatMap((measure) => {
      const values = repeats.flatMap(({ measures }) => measures[measure] ?? []);
      // Skip the takeover time of a VIP holder that is merely slow, because it loses the VIP at a random time or never.
      const isChance = measure === 'takeover' && (includesRepair || isImpaired);
      if (values.length === 0 || isChance) return [];
      const bounds = CHANCE_BOUNDS[measure];
      return {
        subject: { group, name: measure, scenario, measure },
        night,
        ms: median(values),
        includesRepair,
        hasFailed,
        ...(bounds && {
          byChanceMs: median(
            repeats.map(({ measures }) => Math.max(...bounds.map((one) => measures[one] ?? 0))),
          ),
        }),
      };
    });
  });
}
