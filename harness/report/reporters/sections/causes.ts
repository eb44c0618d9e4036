// Builds the section with the evidence for each cause, and with the events of failures that have no known cause. The overview has the remedies.
import type { RunCause } from '../../../judge/result/causes.ts';
import type { RunResultFile } from '../../../judge/result/result.ts';
import { proposeEntries } from '../../../judge/verdict/violations/proposed-entries.ts';
import { byViolationSeverity, unexplainedViolations } from '../../../judge/verdict/violations/violations.ts';
import { formatRoundedTime } from '../../../util/text.ts';
import type { ScenarioReport } from '../../report.ts';
import { scenarioTitle, formatScenarioTime, timeColumnHeading } from '../digest.ts';
import { violationsBySeverity } from '../worst-news.ts';
import {
  codeBlock,
  foldedSection,
  paragraphBlock,
  sectionBlock,
  type SectionBlock,
  tableBlock,
} from './blocks.ts';
import { logExcerpts } from './logs.ts';
import { scenarioLink } from './scenario.ts';

/**
 * Only this many unexplained failures are described, so that the report fits into a pull-request comment. Each scenario's own section lists
 * its events too.
 */
const MAX_UNEXPLAINED_FAILURES = 6;
const MAX_EVENTS_PER_FAILURE = 20;

/** Builds the section about causes, which is empty if nothing failed. */
export function failureEvidenceSection(
  { causes = [], unexplained = [] }: RunResultFile,
  scenarios: readonly ScenarioReport[],
): SectionBlock {
  const violations = violationsBySeverity(scenarios.map(({ result }) => result));
  const placeOf = ({ name }: RunCause): number => violations.findIndex((one) => one.causes?.includes(name));
  const known = causes
    .toSorted((one, other) => placeOf(one) - placeOf(other))
    .flatMap((cause) => evidenceOfCause(cause, scenarios));
  const accounts = scenarios
    .filter(({ account }) => account !== undefined)
    .toSorted((one, other) =>
      byViolationSeverity(unexplainedViolations(one.result)[0], unexplainedViolations(other.result)[0]),
    );
  const unknown = [
    paragraphBlock(
      ...(unexplained.length === 0 || scenarios.some(({ result }) => result.about)
        ? []
        : [`Unexplained: ${unexplained.join(', ')}.`]),
    ),
    ...accounts.slice(0, MAX_UNEXPLAINED_FAILURES).flatMap(unexplainedFailureSection),
  ];
  return foldedSection(
    'What happened, step by step',
    ...(violations[0]?.causes ? [...known, ...unknown] : [...unknown, ...known]),
    ...logExcerpts(accounts.filter(({ result }) => !result.about)),
  );
}

function evidenceOfCause(
  { name, explanation }: RunCause,
  scenarios: readonly ScenarioReport[],
): SectionBlock[] {
  const explained = scenarios
    .flatMap(({ result }) =>
      (result.causes ?? []).filter((cause) => cause.name === name).map((cause) => ({ result, ...cause })),
    )
    .toSorted((one, other) => other.effectMs - one.effectMs);
  return explained.slice(0, 1).map(({ result, steps }) =>
    sectionBlock(
      `What happened in ${scenarioTitle(result)}`,
      paragraphBlock(explanation),
      tableBlock(
        [timeColumnHeading(result), 'event'],
        steps.map(({ atMs, text, log }) => [
          formatScenarioTime(atMs, result),
          log ? `${log.program} on ${log.host} logs: ${text}` : text,
        ]),
      ),
      paragraphBlock(
        'This explains',
        ...explained.flatMap((one, index) => [
          scenarioLink(one.result),
          `(${formatRoundedTime(one.effectMs)})${index < explained.length - 1 ? ',' : '.'}`,
        ]),
      ),
      foldedSection(
        'To accept it: holdfast judge --accept adds this to holdfast.yaml',
        codeBlock(acceptanceYamlForCause(name, scenarios)),
      ),
    ),
  );
}

/**
 * Returns the `accept` entries for holdfast.yaml that would accept the violations with this cause, or an empty string if there are none to
 * accept.
 */
function acceptanceYamlForCause(cause: string, scenarios: readonly ScenarioReport[]): string {
  const entries = proposeEntries(scenarios.map(({ result }) => result))
    .filter(({ id }) => id === cause)
    .map(
      ({ id, where, upTo, overLimits }) =>
        `  - { id: ${id}, where: ${JSON.stringify(where)}, upTo: ${upTo},${overLimits ? ' overLimits: true,' : ''} reason: "" }`,
    );
  return entries.length === 0 ? '' : ['accept:', ...entries].join('\n');
}

function unexplainedFailureSection({ result, account }: ScenarioReport): SectionBlock[] {
  if (!account) return [];
  const rows = account.lines
    .slice(0, MAX_EVENTS_PER_FAILURE)
    .map(({ atMs, text }) => [formatScenarioTime(atMs, result), text]);
  return [
    sectionBlock(
      `What happened in ${scenarioTitle(result)}`,
      paragraphBlock(account.deviation),
      tableBlock([timeColumnHeading(result), 'event'], rows),
    ),
  ];
}
