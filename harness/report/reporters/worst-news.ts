// Describes the violations of a run with their exact figures, the most severe first.
import { shortenExplanation } from '../../judge/verdict/check.ts';
import { outageOfViolation } from '../../judge/account/client-impact.ts';
import { violationSubjectName } from '../../judge/timeline/clients.ts';
import { costOf } from '../../judge/account/failures.ts';
import type { ViolationWithScenario } from '../../judge/account/trials.ts';
import { countsTowardsVerdict, type ScenarioResult } from '../../judge/result/result.ts';
import type { Violation } from '../../judge/result/violations.ts';
import {
  byViolationSeverity,
  isAccepted,
  isAboutApplication,
  representativeViolation,
} from '../../judge/verdict/violations/violations.ts';
import { formatRoundedTime } from '../../util/text.ts';
import { describeOutageWithLimit } from './outage-text.ts';

/** Returns the violations of all scenarios, the most severe first. Attempts that were retried are ignored. */
export function violationsBySeverity(results: readonly ScenarioResult[]): ViolationWithScenario[] {
  return results
    .filter(countsTowardsVerdict)
    .flatMap((scenario) => (scenario.violations ?? []).map((one) => ({ ...one, scenario })))
    .toSorted(byViolationSeverity);
}

/**
 * Keeps one violation for each subject and cause, because several probes see the same outage.
 * @param violations the violations, the most severe first
 */
export function deduplicateViolations(violations: readonly ViolationWithScenario[]): ViolationWithScenario[] {
  const keyOf = (one: Violation): string =>
    [
      one.harm,
      one.subject,
      one.summary !== undefined && (!one.disruption || isSummaryTheFigure(one)) && one.check,
      one.subject === 'own' && one.probe,
      isAboutApplication(one) && one.summary,
      one.causes,
      isAccepted(one),
    ].join();
  return [...Map.groupBy(violations, keyOf).values()].flatMap((same) =>
    same.slice(0, 1).map(({ scenario, ...gravest }) => {
      const own = same.filter((one) => one.scenario === scenario);
      return { ...(representativeViolation(own, scenario) ?? gravest), scenario };
    }),
  );
}

/** Whether the violation broke a limit that is not a time, such as an availability. Its summary then has the figure and the limit. */
function isSummaryTheFigure({ harm, summary }: Violation): boolean {
  return harm === 'outage' && summary !== undefined;
}

export function describeViolationOutage(violation: ViolationWithScenario): string | undefined {
  if (isSummaryTheFigure(violation)) return violation.summary;
  const { disruption, measured, harm } = violation;
  const cost = disruption
    ? costOf({
        ...outageOfViolation(violation),
        outcome: disruption.end === 'not ended' && harm !== 'recovery' ? 'unclear' : 'fails',
      })
    : measured && { ...measured, kind: 'outage' as const, of: undefined };
  return cost && describeOutageWithLimit(violationSubjectName(violation, violation.scenario), cost);
}

export function causeTitles({ causes = [], scenario }: ViolationWithScenario): string[] {
  return (scenario.causes ?? []).flatMap(({ name, title }) => (causes.includes(name) ? title : []));
}

/** Describes whether holdfast.yaml accepts the violation. Returns undefined if the file has no entry for it. */
export function describeViolationAcceptance({ acceptance, disruption }: Violation): string | undefined {
  if (!acceptance) return undefined;
  const { isAccepted: isWithin, lengthMs, upToMs, untilRepair, reason } = acceptance;
  const upTo = formatRoundedTime(upToMs);
  if (isWithin) return `accepted ${untilRepair ? 'until the repair' : `up to ${upTo}`}: ${reason}`;
  if (disruption?.end === 'with the repair')
    return 'it lasted until the repair, which only "upTo: repair" accepts';
  if (disruption?.end === 'with the boot')
    return 'it lasted until the boot, which only "upTo: repair" accepts';
  return `it lasted ${formatRoundedTime(lengthMs)}, and only ${upTo} are accepted`;
}

/** Returns one line for each cause, with the violations that it explains, and one line for each unexplained violation. */
export function violationLines(violations: readonly ViolationWithScenario[]): string[] {
  const all = deduplicateViolations(violations);
  const hasCause = all.some(({ causes }) => causes);
  return [
    ...Map.groupBy(all, (one) => (one.causes ? [one.causes, isAccepted(one)].join() : one)).values(),
  ].flatMap((same) => {
    const [first] = same;
    if (!first) return [];
    if (!first.causes) {
      const figure =
        (first.measured ?? isSummaryTheFigure(first)) && first.subject !== 'bystanders'
          ? describeViolationOutage(first)
          : undefined;
      return `${hasCause && !isAboutApplication(first) ? 'Unexplained: ' : ''}${figure ?? shortenExplanation(first)}`;
    }
    const figures = same.flatMap((one) => describeViolationOutage(one) ?? one.summary ?? []);
    const details = figures.length === 0 ? '' : ` (${figures.join('; ')})`;
    return [`${causeTitles(first).join('; ')}${details}`, describeViolationAcceptance(first) ?? []]
      .flat()
      .join('; ');
  });
}
