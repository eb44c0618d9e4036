// Describes the violations of a run, the most severe first. Every report format begins with these descriptions.
import { counts, type ScenarioResult } from '../../judge/result.ts';
import type { Violation } from '../../judge/violations/schema.ts';
import { byGravity, isAccepted } from '../../judge/violations/violations.ts';
import { groupedBy } from '../../util/grouped.ts';
import { readableTime } from '../../util/text.ts';
import { columnOf, subjectName } from './clients.ts';
import { reasonIn } from './digest.ts';
import { costOfViolation, costWithLimit, representative } from './failures.ts';

export interface ViolationOfRun extends Violation {
  readonly scenario: ScenarioResult;
}

/** Returns the violations of all scenarios, the most severe first. Attempts that were retried are ignored. */
export function violationsOf(results: readonly ScenarioResult[]): ViolationOfRun[] {
  return results
    .filter(counts)
    .flatMap((scenario) => (scenario.violations ?? []).map((one) => ({ ...one, scenario })))
    .toSorted(byGravity);
}

/** Returns the phrases that start a headline: lost or wrong data, and the first thing that did not recover. */
export function graveNews(results: readonly ScenarioResult[]): string[] {
  const grave = violationsOf(results).filter((one) => one.summary !== undefined && !isAccepted(one));
  return [...groupedBy(grave, ({ harm, check }) => (harm === 'data' ? check : harm)).values()].map((same) => {
    const more =
      new Set(same.map(({ scenario }) => scenario)).size > 1 ? ', and more in other scenarios' : '';
    return `${same[0]?.summary ?? ''}${more}`;
  });
}

/**
 * Describes the worst outage that broke a limit, for example as "API: 34 % for 52.1 s, limit 5.0 s". Returns an empty list if there is
 * none.
 */
export function longestViolation(results: readonly ScenarioResult[]): string[] {
  const outages = violationsOf(results).filter(
    (one) => one.harm === 'outage' && one.measured && !isAccepted(one),
  );
  return distinct(outages)
    .slice(0, 1)
    .flatMap((one) => figureText(one) ?? []);
}

/**
 * Keeps one violation for each subject and cause, because several probes see the same outage.
 * @param violations the violations, the most severe first
 */
export function distinct(violations: readonly ViolationOfRun[]): ViolationOfRun[] {
  const keyOf = (one: Violation): string =>
    [
      one.harm,
      one.subject,
      one.summary !== undefined && !one.disruption && one.check,
      one.subject === 'own' && one.probe,
      one.causes,
      isAccepted(one),
    ].join();
  return [...groupedBy(violations, keyOf).values()].flatMap((same) =>
    same.slice(0, 1).map(({ scenario, ...gravest }) => {
      const own = same.filter((one) => one.scenario === scenario);
      return { ...(representative(own, scenario) ?? gravest), scenario };
    }),
  );
}

export function figureText(violation: ViolationOfRun): string | undefined {
  const cost = costOfViolation(violation);
  return cost && costWithLimit(subjectName(violation, violation.scenario), cost);
}

export function causeTitles({ causes = [], scenario }: ViolationOfRun): string[] {
  return (scenario.causes ?? []).flatMap(({ name, title }) => (causes.includes(name) ? title : []));
}

/** Describes whether holdfast.yaml accepts the violation. Returns undefined if the file has no entry for it. */
export function acceptanceText({ acceptance }: Violation): string | undefined {
  if (!acceptance) return undefined;
  const upTo = readableTime(acceptance.upToMs);
  return acceptance.isAccepted
    ? `accepted up to ${upTo}: ${acceptance.reason}`
    : `it lasted ${readableTime(acceptance.lengthMs)}, and only ${upTo} are accepted`;
}

/**
 * Returns one line for each cause, with the violations that it explains, and one line for each unexplained violation.
 * @param shown the scenario whose outages the table row already shows in its columns
 */
export function violationLines(violations: readonly ViolationOfRun[], shown?: ScenarioResult): string[] {
  const all = distinct(violations);
  const isInColumn = (one: ViolationOfRun): boolean =>
    one.scenario === shown &&
    columnOf(one) !== undefined &&
    all.find((other) => columnOf(other) === columnOf(one)) === one;
  const hasCause = all.some(({ causes }) => causes);
  return [
    ...groupedBy(all, (one) => (one.causes ? [one.causes, isAccepted(one)].join() : one)).values(),
  ].flatMap((same) => {
    const [first] = same;
    if (!first) return [];
    if (!first.causes) {
      const figure =
        first.measured && first.subject !== 'bystanders' && !isInColumn(first)
          ? figureText(first)
          : undefined;
      return `${hasCause ? 'Unexplained: ' : ''}${figure ?? reasonIn(first)}`;
    }
    const figures = same.flatMap((one) => (isInColumn(one) ? [] : (figureText(one) ?? one.summary ?? [])));
    const details = figures.length === 0 ? '' : ` (${figures.join('; ')})`;
    return [`${causeTitles(first).join('; ')}${details}`, acceptanceText(first) ?? []].flat().join('; ');
  });
}
