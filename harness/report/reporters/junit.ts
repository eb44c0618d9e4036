// Renders junit.xml, with one suite for each scenario and one test case for each check. A failed check is a <failure>, and an undecided
// check is an <error>. Accepted weaknesses and subjects that were not judged are skipped test cases. The most severe violation comes first.
import { type CheckResult, counts, type ScenarioResult } from '../../judge/result.ts';
import { isUndecided } from '../../judge/verdict.ts';
import type { Violation } from '../../judge/violations/schema.ts';
import { byGravity } from '../../judge/violations/violations.ts';
import { readableMeasure } from '../../util/text.ts';
import type { RunReport, ScenarioReport } from '../report.ts';
import { nameOf, notJudgedText, notStarted } from './digest.ts';
import { scenarioLines } from './sections/failure-table.ts';
import { violationLines, violationsOf } from './worst-news.ts';

type Values = Readonly<Record<string, string | number | undefined>>;

interface Case {
  readonly outcome: 'passed' | 'failure' | 'error' | 'skipped';
  readonly xml: string;
}

interface Suite {
  readonly cases: readonly Case[];
  readonly xml: string;
}

export function junitXml({ result, scenarios, plan }: RunReport): string {
  const { run, cleanupFailures = [] } = result;
  const suites = [
    ...scenarios
      .toSorted((one, other) => byGravity(violationsOf([one.result])[0], violationsOf([other.result])[0]))
      .map(suiteOf),
    // Report scenarios that never started as errors, because CI would not notice that they are missing.
    ...errorSuite(
      'not started',
      notStarted(plan, result.scenarios).map((name) => [name, run.interrupted ?? 'not started']),
    ),
    ...errorSuite(
      'cleanup',
      cleanupFailures.map(({ what, reason }) => [what, reason]),
    ),
  ];
  return documentOf(`holdfast ${run.id}`, suites);
}

export interface PlainCase extends Pick<Case, 'outcome'> {
  readonly name: string;
  readonly message: string;
}

/** Renders JUnit XML for results that have no durations or measured values, such as those of lint. */
export function plainJunitXml(
  title: string,
  suites: readonly (readonly [name: string, cases: readonly PlainCase[]])[],
): string {
  const caseIn = (classname: string, { name, outcome, message }: PlainCase): Case => {
    const content =
      outcome === 'passed'
        ? element('system-out', {}, [escapeXml(message)])
        : element(outcome, { message }, [escapeXml(message)]);
    return { outcome, xml: element('testcase', { classname, name }, [content]) };
  };
  return documentOf(
    title,
    suites.map(([name, cases]) =>
      suite(
        { name },
        cases.map((one) => caseIn(name, one)),
      ),
    ),
  );
}

function documentOf(name: string, suites: readonly Suite[]): string {
  const totals = totalsOf(suites.flatMap(({ cases }) => cases));
  return [
    '<?xml version="1.0" encoding="UTF-8"?>',
    element(
      'testsuites',
      { name, ...totals, skipped: undefined },
      suites.map(({ xml }) => xml),
    ),
    '',
  ].join('\n');
}

function totalsOf(cases: readonly Case[]): Values {
  const number = (of: Case['outcome']): number => cases.filter(({ outcome }) => outcome === of).length;
  return {
    tests: cases.length,
    failures: number('failure'),
    errors: number('error'),
    skipped: number('skipped') || undefined,
  };
}

function suiteOf(report: ScenarioReport): Suite {
  const { result: scenario } = report;
  const { hypothesis, verdict, cleanliness, budget, startedAt, startedAtMs, finishedAtMs } = scenario;
  const name = nameOf(scenario);
  const gravestOf = (check: CheckResult): Violation | undefined =>
    scenario.violations?.find((one) => one.check === check.name);
  const cases = [
    ...scenario.checks
      .toSorted((one, other) => byGravity(gravestOf(one), gravestOf(other)))
      .map((check) => caseOf(name, check, scenario)),
    ...(scenario.notJudged ?? []).map((one): Case => {
      const skipped = element('skipped', { message: notJudgedText(one) }, []);
      const attributes = { classname: name, name: `not judged: ${one.what}`, time: '0.000' };
      return { outcome: 'skipped', xml: element('testcase', attributes, [skipped]) };
    }),
  ];
  const time = (((finishedAtMs ?? startedAtMs) - startedAtMs) / 1000).toFixed(3);
  const head = properties({
    hypothesis,
    verdict,
    cleanliness,
    budgetMs: budget?.totalMs,
    survival: scenarioLines(report.result).join('. ') || undefined,
  });
  return suite({ name, time, timestamp: startedAt }, cases, [head]);
}

function caseOf(classname: string, check: CheckResult, scenario: ScenarioResult): Case {
  const { name, verdict, measured, limit, explanation } = check;
  // An undecided attempt that was retried counts as skipped, not as an error.
  const undecided = counts(scenario) ? 'error' : 'skipped';
  const violations = violationsOf([scenario]).filter((one) => one.check === name);
  const causes = (scenario.causes ?? []).filter((cause) =>
    violations.some((one) => one.causes?.includes(cause.name)),
  );
  const failed = (scenario.superseded ?? check.accepted) ? 'skipped' : 'failure';
  const outcome = verdict === 'fail' ? failed : isUndecided(verdict) ? undecided : 'passed';
  const text = [
    explanation,
    `measured: ${readableMeasure(measured)}`,
    `required: ${limit}`,
    ...violationLines(violations).map((line) => `violation: ${line}`),
    ...causes.flatMap(({ title, remedy }) => [`cause: ${title}`, `what helps: ${remedy}`]),
  ].join('\n');
  const seconds = measured?.unit === 'ms' ? (measured.upperMs ?? measured.lowerMs ?? 0) / 1000 : 0;
  const xml = element('testcase', { classname, name, time: seconds.toFixed(3) }, [
    properties({
      verdict,
      limit,
      lowerMs: measured?.lowerMs,
      upperMs: measured?.upperMs,
      value: measured?.value === undefined ? undefined : `${measured.value} ${measured.unit}`,
    }),
    ...(outcome === 'passed'
      ? []
      : [element(outcome, { message: explanation, type: verdict }, [escapeXml(text)])]),
  ]);
  return { outcome, xml };
}

/** Returns a list with one suite for the errors, or an empty list if there are no errors. */
function errorSuite(name: string, errors: readonly (readonly [name: string, message: string])[]): Suite[] {
  const cases = errors.map(([what, message]): Case => {
    const error = element('error', { message, type: 'invalid' }, [escapeXml(message)]);
    return { outcome: 'error', xml: element('testcase', { classname: name, name: what }, [error]) };
  });
  return cases.length === 0 ? [] : [suite({ name }, cases)];
}

function suite(attributes: Values, cases: readonly Case[], head: readonly string[] = []): Suite {
  const { name, ...others } = attributes;
  const content = [...head, ...cases.map(({ xml }) => xml)];
  return { cases, xml: element('testsuite', { name, ...totalsOf(cases), ...others }, content) };
}

function properties(values: Values): string {
  const known = Object.entries(values).filter(([, value]) => value !== undefined);
  return element(
    'properties',
    {},
    known.map(([name, value]) => element('property', { name, value }, [])),
  );
}

/**
 * Renders an XML element.
 * @param children the content, which must already be XML elements or escaped text
 */
function element(name: string, attributes: Values, children: readonly string[]): string {
  const written = Object.entries(attributes)
    .filter(([, value]) => value !== undefined)
    .map(([key, value]) => ` ${key}="${escapeXml(String(value)).replaceAll('\n', '&#10;')}"`)
    .join('');
  if (children.length === 0) return `<${name}${written}/>`;
  return `<${name}${written}>\n${children.join('\n')}\n</${name}>`;
}

/** Escapes a text for XML, and removes characters that XML 1.0 forbids, such as the control characters in coloured output. */
function escapeXml(text: string): string {
  return text
    .replaceAll(/[^\t\n\r\u{20}-\u{D7FF}\u{E000}-\u{FFFD}\u{10000}-\u{10FFFF}]/gu, '')
    .replaceAll('&', '&amp;')
    .replaceAll('<', '&lt;')
    .replaceAll('>', '&gt;')
    .replaceAll('"', '&quot;');
}
