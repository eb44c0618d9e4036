// Builds the section that explains why scenarios failed and what helps. Failures are grouped by cause, and the cause of the most severe
// violation comes first.
import type { RunCause } from '../../../judge/causes/schema.ts';
import type { RunResultFile } from '../../../judge/result.ts';
import { acceptableLengthMs } from '../../../judge/violations/acceptance.ts';
import { byGravity, isAccepted, unexplainedIn } from '../../../judge/violations/violations.ts';
import { groupedBy } from '../../../util/grouped.ts';
import { readableTime } from '../../../util/text.ts';
import type { ScenarioReport } from '../../report.ts';
import { nameOf, relativeTime, sinceOrigin } from '../digest.ts';
import { violationsOf } from '../worst-news.ts';
import { code, paragraph, section, type Section, table } from './blocks.ts';
import { logExcerpts } from './logs.ts';
import { linkTo } from './scenario.ts';

/**
 * Only this many unexplained failures are described, so that the report fits into a pull-request comment. Each scenario's own section lists
 * its events too.
 */
const ACCOUNTS_MAX = 6;
const ACCOUNT_LINES_MAX = 20;

/** Builds the section about causes, which is empty if nothing failed. */
export function causesSection(
  { causes = [], unexplained = [] }: RunResultFile,
  scenarios: readonly ScenarioReport[],
): Section {
  const violations = violationsOf(scenarios.map(({ result }) => result));
  const placeOf = ({ name }: RunCause): number => violations.findIndex((one) => one.causes?.includes(name));
  const known = causes
    .toSorted((one, other) => placeOf(one) - placeOf(other))
    .map((cause) => causeSection(cause, scenarios));
  const accounts = scenarios
    .filter(({ account }) => account !== undefined)
    .toSorted((one, other) => byGravity(unexplainedIn(one.result)[0], unexplainedIn(other.result)[0]));
  const unknown = [
    paragraph(...(unexplained.length === 0 ? [] : [`Unexplained: ${unexplained.join(', ')}.`])),
    ...accounts.slice(0, ACCOUNTS_MAX).flatMap(accountSection),
  ];
  return section(
    violations.every(isAccepted) ? 'Accepted weaknesses, and what helps' : 'Why it failed, and what helps',
    ...(violations[0]?.causes ? [...known, ...unknown] : [...unknown, ...known]),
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
    { ...section('To accept it, add to holdfast.yaml', code(entriesFor(name, scenarios))), isFolded: true },
  );
}

/**
 * Returns the `accept` entries for holdfast.yaml that would accept the violations with this cause, or an empty string if there are none to
 * accept.
 */
function entriesFor(cause: string, scenarios: readonly ScenarioReport[]): string {
  const open = violationsOf(scenarios.map(({ result }) => result)).filter(
    (one) => one.causes?.includes(cause) && !isAccepted(one),
  );
  const entries = [...groupedBy(open, ({ scenario }) => scenario.name)].flatMap(([name, same]) => {
    const longestMs = Math.max(...same.map((one) => acceptableLengthMs(one, one.scenario) ?? Infinity));
    if (longestMs === Infinity) return [];
    return `  - { scenario: ${JSON.stringify(name)}, cause: ${cause}, upTo: ${Math.floor(longestMs / 1000) + 1}s, reason: "" }`;
  });
  return entries.length === 0 ? '' : ['accept:', ...entries].join('\n');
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
