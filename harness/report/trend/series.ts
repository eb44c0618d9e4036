// Turns the runs of one cluster into series of values that can be compared from run to run.
import { groupedBy } from '../../util/grouped.ts';
import { type Measure, MEASURES, type Night, takeoverPromise } from './measures.ts';
import { median } from './statistics.ts';

/** This scenario draws other faults in every run, so only its checks can be compared. */
const RANDOM_SCENARIO = 'soak';

export interface Subject {
  /** The group and the name identify the series, also in the baseline file. */
  readonly group: string;
  readonly name: string;
  readonly scenario?: string;
  /** Absent for a promise of the design. */
  readonly measure?: Measure;
}

export interface Time {
  readonly night: Night;
  /** Infinity if the design promises no recovery. */
  readonly ms: number;
  /** The outage ended only with the repair, whose duration varies more than a failover does. */
  readonly includesRepair?: boolean;
  /** A failed scenario may have ended early, so a short time is no proof of an improvement. */
  readonly hasFailed?: boolean;
  /** Behind a balancer, only chance keeps the writer's connection off the lost server. Writes may fail for as long as new connections did. */
  readonly byChanceMs?: number;
}

export interface Outcome {
  readonly night: Night;
  readonly failedChecks: readonly string[];
}

type Scenario = Night['scenarios'][number];

/** @param nights oldest first */
export function timeSeries(nights: readonly Night[]): { subject: Subject; times: readonly Time[] }[] {
  const all = nights.flatMap((night) => [...promisedIn(night), ...measuredIn(night)]);
  const series = groupedBy(all, ({ subject }) => `${subject.group}\n${subject.name}`);
  return [...series.values()].flatMap((times) =>
    times.slice(0, 1).map(({ subject }) => ({ subject, times })),
  );
}

/** @param nights oldest first. @returns the outcomes of each scenario */
export function outcomeSeries(nights: readonly Night[]): ReadonlyMap<string, readonly Outcome[]> {
  const all = nights.flatMap((night) =>
    [...groupedBy(decidedIn(night), ({ name }) => name)].map(([scenario, repeats]) => ({
      scenario,
      night,
      failedChecks: [...new Set(repeats.flatMap(failedChecksOf))].sort(),
    })),
  );
  return groupedBy(all, ({ scenario }) => scenario);
}

/** A failed scenario must differ from a pass even if its result names no failed check. */
function failedChecksOf({ verdict, failedChecks = [] }: Scenario): readonly string[] {
  return verdict === 'fail' && failedChecks.length === 0 ? ['verdict'] : failedChecks;
}

/** Inconclusive and invalid scenarios neither start a regression nor end one. */
export function decidedIn({ scenarios }: Night): Scenario[] {
  return scenarios.filter(({ verdict }) => verdict === 'pass' || verdict === 'fail');
}

function promisedIn(night: Night): (Time & { subject: Subject })[] {
  // A random target decides whether a scenario has a takeover at all, but not how long the takeover may last.
  return Object.entries(night.promisesMs)
    .filter(([name]) => name !== takeoverPromise(RANDOM_SCENARIO))
    .map(([name, ms]) => ({ subject: { group: 'design', name }, night, ms: ms === 'never' ? Infinity : ms }));
}

function measuredIn(night: Night): (Time & { subject: Subject })[] {
  const repeatable = decidedIn(night).filter(({ name }) => name !== RANDOM_SCENARIO);
  const groups = groupedBy(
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
    return MEASURES.flatMap((measure) => {
      const values = repeats.flatMap(({ measures }) => measures[measure] ?? []);
      // A holder that is only slow loses the VIP by chance, at any time or never.
      const isChance = measure === 'takeover' && (includesRepair || isImpaired);
      if (values.length === 0 || isChance) return [];
      return {
        subject: { group, name: measure, scenario, measure },
        night,
        ms: median(values),
        includesRepair,
        hasFailed,
        ...(measure === 'API write outage' && {
          byChanceMs: median(repeats.map(({ measures }) => measures['API outage'] ?? 0)),
        }),
      };
    });
  });
}
