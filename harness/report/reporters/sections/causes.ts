// Why scenarios failed, and what helps: the failures grouped by cause, the one with the largest effect first.
import type { RunCause } from '../../../judge/causes/schema.ts';
import type { RunResultFile } from '../../../judge/result.ts';
import { readableTime } from '../../../util/text.ts';
import type { ScenarioReport } from '../../report.ts';
import { nameOf, relativeTime, sinceOrigin } from '../digest.ts';
import { paragraph, section, type Section, table } from './blocks.ts';
import { logExcerpts } from './logs.ts';
import { linkTo } from './scenario.ts';

/** The report has to fit into a comment. Each scenario's own section has its events, too. */
const ACCOUNTS_MAX = 6;
const ACCOUNT_LINES_MAX = 20;

/** Without content if nothing failed. */
export function causesSection(
  { causes = [], unexplained = [] }: RunResultFile,
  scenarios: readonly ScenarioReport[],
): Section {
  const accounts = scenarios.filter(({ account }) => account !== undefined);
  return section(
    'Why it failed, and what helps',
    ...causes.map((cause) => causeSection(cause, scenarios)),
    paragraph(...(unexplained.length === 0 ? [] : [`Unexplained: ${unexplained.join(', ')}.`])),
    ...accounts.slice(0, ACCOUNTS_MAX).flatMap(accountSection),
    ...logExcerpts(accounts),
  );
}

function causeSection(
  { name, title, explanation, remedy }: RunCause,
  scenarios: readonly ScenarioReport[],
): Section {
  const explained = scenarios
    .flatMap(({ result }) =>
      (result.causes ?? []).filter((cause) => cause.name === name).map((cause) => ({ result, ...cause })),
    )
    .toSorted((one, other) => other.effectMs - one.effectMs);
  const steps = explained.slice(0, 1).map(({ result, steps: events }): Section => ({
    ...section(
      `What happened in ${nameOf(result)}`,
      paragraph(explanation),
      table(
        [sinceOrigin(result), 'event'],
        events.map(({ atMs, text, log }) => [
          relativeTime(atMs, result),
          log ? `${log.program} on ${log.host} logs: ${text}` : text,
        ]),
      ),
    ),
    isFolded: true,
  }));
  return section(
    title,
    paragraph(remedy),
    paragraph(
      'Explains',
      ...explained.flatMap(({ result, effectMs }, index) => [
        linkTo(result),
        `(${readableTime(effectMs)})${index < explained.length - 1 ? ',' : '.'}`,
      ]),
    ),
    ...steps,
  );
}

function accountSection({ result, account }: ScenarioReport): Section[] {
  if (!account) return [];
  const rows = account.lines
    .slice(0, ACCOUNT_LINES_MAX)
    .map(({ atMs, text }) => [relativeTime(atMs, result), text]);
  return [
    section(
      `What happened in ${nameOf(result)}`,
      paragraph(account.deviation),
      table([sinceOrigin(result), 'event'], rows),
    ),
  ];
}
