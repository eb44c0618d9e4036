// Renders junit.xml, with one suite for each scenario and one test case for each check. A failed check is a <failure>, and an undecided
// check is an <error>. Accepted weaknesses and subjects that were not judged are skipped test cases. The most severe violation comes first.
import type { ViolationWithScenario } from '../../judge/account/trials.ts';
import {
  type CheckResult,
  countsTowardsVerdict,
  type RunResultFile,
  scenarioDisplayName,
  type ScenarioResult,
} from '../../judge/result/result.ts';
import { openFindingsOf } from '../../judge/verdict/user-files/user-files.ts';
import { isUndecided } from '../../judge/result/verdict.ts';
import type { Violation } from '../../judge/result/violations.ts';
import { byViolationSeverity } from '../../judge/verdict/violations/violations.ts';
import { joinAsSentences, formatRoundedMeasuredValue, withoutFullStop } from '../../util/text.ts';
import type { RunReport, ScenarioReport } from '../report.ts';
import { describeNotJudged, scenariosNotStarted } from './digest.ts';
import { scenarioRowLines } from './overview/text.ts';
import {
  adviceAsLine,
  adviceForFinding,
  adviceForSlowSetting,
  changedFilesLines,
  remedyWithUserFiles,
} from './sections/user-files.ts';
import { deduplicateViolations, violationLines, violationsBySeverity } from './worst-news.ts';

type XmlAttributes = Readonly<Record<string, string | number | undefined>>;

interface JunitTestCase {
  readonly outcome: 'passed' | 'failure' | 'error' | 'skipped';
  readonly xml: string;
}

interface JunitTestSuite {
  readonly cases: readonly JunitTestCase[];
  readonly xml: string;
}

export function renderJunitXml(report: RunReport): string {
  const { result, scenarios, plan } = report;
  const isGrave = ({ result: own }: ScenarioReport): boolean => violationsBySeverity([own]).length > 0;
  const sorted = scenarios.toSorted((one, other) =>
    byViolationSeverity(violationsBySeverity([one.result])[0], violationsBySeverity([other.result])[0]),
  );
  const suiteOf = (one: ScenarioReport): JunitTestSuite => scenarioTestSuite(one, result);
  const missing = scenariosNotStarted(plan, result.scenarios);
  const errorOf = (name: string, message = 'not started'): SimpleJunitCase => ({
    outcome: 'error',
    name,
    message,
    type: 'invalid',
  });
  const { run, cleanupFailures = [] } = result;
  const suites = [
    ...sorted.filter(isGrave).map(suiteOf),
    simpleTestSuite(['your files', userFilesCases(report)]),
    ...sorted.filter((one) => !isGrave(one)).map(suiteOf),
    // Report scenarios that never started as errors, because CI would not notice that they are missing.
    simpleTestSuite(['not started', missing.map((name) => errorOf(name, run.interrupted))]),
    simpleTestSuite(['cleanup', cleanupFailures.map(({ what, reason }) => errorOf(what, reason))]),
  ].filter(({ cases }) => cases.length > 0);
  return junitDocument(`holdfast ${run.id}`, suites);
}

export interface SimpleJunitCase extends Pick<JunitTestCase, 'outcome'> {
  readonly name: string;
  readonly message: string;
  readonly type?: string;
}

/** Renders JUnit XML for results that have no durations or measured values, such as those of lint. */
export function renderSimpleJunitXml(
  title: string,
  suites: readonly (readonly [name: string, cases: readonly SimpleJunitCase[]])[],
): string {
  return junitDocument(title, suites.map(simpleTestSuite));
}

function simpleTestSuite([classname, cases]: readonly [
  name: string,
  cases: readonly SimpleJunitCase[],
]): JunitTestSuite {
  const caseOf = ({ name, outcome, message, type }: SimpleJunitCase): JunitTestCase => {
    const content =
      outcome === 'passed'
        ? xmlElement('system-out', {}, [escapeXml(message)])
        : xmlElement(outcome, { message, type }, [escapeXml(message)]);
    return { outcome, xml: xmlElement('testcase', { classname, name }, [content]) };
  };
  return buildTestSuite({ name: classname }, cases.map(caseOf));
}

/** Slow settings and changed files explain a failure but are none, so their cases are skipped: CI shows the message of such a case. */
function userFilesCases(report: RunReport): SimpleJunitCase[] {
  const { userFiles } = report.result;
  if (!userFiles) return [];
  const caseOf = (outcome: SimpleJunitCase['outcome'], name: string, message: string): SimpleJunitCase => ({
    outcome,
    name,
    message,
  });
  const open = openFindingsOf(userFiles);
  return [
    ...open.map((one) => caseOf('failure', `${one.id} (${one.where})`, adviceAsLine(adviceForFinding(one)))),
    ...userFiles.notChecked.map((text) => caseOf('error', 'not checked', text)),
    ...userFiles.slowSettings.map((one) =>
      caseOf('skipped', `too slow: ${one.setting}`, adviceAsLine(adviceForSlowSetting(one))),
    ),
    ...changedFilesLines(report).map((line) => caseOf('skipped', 'changed files', line)),
    ...(open.length + userFiles.notChecked.length === 0
      ? [caseOf('passed', 'findings', 'No finding fails the run.')]
      : []),
  ];
}

function junitDocument(name: string, suites: readonly JunitTestSuite[]): string {
  const totals = countCaseOutcomes(suites.flatMap(({ cases }) => cases));
  return [
    '<?xml version="1.0" encoding="UTF-8"?>',
    xmlElement(
      'testsuites',
      { name, ...totals, skipped: undefined },
      suites.map(({ xml }) => xml),
    ),
    '',
  ].join('\n');
}

function countCaseOutcomes(cases: readonly JunitTestCase[]): XmlAttributes {
  const number = (of: JunitTestCase['outcome']): number =>
    cases.filter(({ outcome }) => outcome === of).length;
  return {
    tests: cases.length,
    failures: number('failure'),
    errors: number('error'),
    skipped: number('skipped') || undefined,
  };
}

function scenarioTestSuite(report: ScenarioReport, run: RunResultFile): JunitTestSuite {
  const causes = report.result.causes?.map((cause) => ({
    ...cause,
    remedy: remedyWithUserFiles(cause, run),
  }));
  const scenario = { ...report.result, causes };
  const { hypothesis, verdict, cleanliness, budget, startedAt, startedAtMs, finishedAtMs } = scenario;
  const name = scenarioDisplayName(scenario);
  const gravestOf = (check: CheckResult): Violation | undefined =>
    scenario.violations?.find((one) => one.check === check.name);
  const cases = [
    ...scenario.checks
      .toSorted((one, other) => byViolationSeverity(gravestOf(one), gravestOf(other)))
      .map((check) => testCaseOfCheck(name, check, scenario)),
    ...(scenario.notJudged ?? []).map((one): JunitTestCase => {
      const skipped = xmlElement('skipped', { message: describeNotJudged(one) }, []);
      const attributes = { classname: name, name: `not judged: ${one.what}`, time: '0.000' };
      return { outcome: 'skipped', xml: xmlElement('testcase', attributes, [skipped]) };
    }),
  ];
  const time = (((finishedAtMs ?? startedAtMs) - startedAtMs) / 1000).toFixed(3);
  const head = propertiesXml({
    hypothesis,
    verdict,
    cleanliness,
    budgetMs: budget?.totalMs,
    survival: scenarioRowLines(report.result).join('. ') || undefined,
  });
  return buildTestSuite({ name, time, timestamp: startedAt }, cases, [head]);
}

function testCaseOfCheck(classname: string, check: CheckResult, scenario: ScenarioResult): JunitTestCase {
  const { name, verdict, measured, limit, explanation } = check;
  // An undecided attempt that was retried counts as skipped, not as an error.
  const undecided = countsTowardsVerdict(scenario) ? 'error' : 'skipped';
  const violations = violationsBySeverity([scenario]).filter((one) => one.check === name);
  const causes = (scenario.causes ?? []).filter((cause) =>
    violations.some((one) => one.causes?.includes(cause.name)),
  );
  const failed = (scenario.superseded ?? check.accepted) ? 'skipped' : 'failure';
  const outcome = verdict === 'fail' ? failed : isUndecided(verdict) ? undecided : 'passed';
  const message = failureMessage(check, violations);
  const text = [
    ...new Set([message, explanation]),
    `measured: ${formatRoundedMeasuredValue(measured)}`,
    `required: ${limit}`,
    ...violationLines(violations).map((line) => `violation: ${line}`),
    ...causes.flatMap(({ title, remedy }) => [`cause: ${title}`, `what helps: ${remedy}`]),
    ...(check.output ?? []).map((one) => `${one.title}:\n${one.text}`),
  ].join('\n');
  const seconds = measured?.unit === 'ms' ? (measured.upperMs ?? measured.lowerMs ?? 0) / 1000 : 0;
  const xml = xmlElement('testcase', { classname, name, time: seconds.toFixed(3) }, [
    propertiesXml({
      verdict,
      limit,
      lowerMs: measured?.lowerMs,
      upperMs: measured?.upperMs,
      value: measured?.value === undefined ? undefined : `${measured.value} ${measured.unit}`,
    }),
    ...(outcome === 'passed' ? [] : [xmlElement(outcome, { message, type: verdict }, [escapeXml(text)])]),
  ]);
  return { outcome, xml };
}

/**
 * Describes the violations of a check, the most severe first. The explanation of a check lists only its earliest findings, so it may lack
 * the worst.
 */
function failureMessage({ explanation }: CheckResult, violations: readonly ViolationWithScenario[]): string {
  if (violations.length <= 1 && violations[0]?.harm !== 'recovery') return explanation;
  return joinAsSentences(
    deduplicateViolations(violations).map(({ harm, summary, explanation: whole, reason = whole }) => {
      const lead = harm === 'recovery' && summary !== undefined ? `${summary}: ` : '';
      return `${lead}${withoutFullStop(violations.length > 1 ? reason : whole)}`;
    }),
  );
}

function buildTestSuite(
  attributes: XmlAttributes,
  cases: readonly JunitTestCase[],
  head: readonly string[] = [],
): JunitTestSuite {
  const { name, ...others } = attributes;
  const content = [...head, ...cases.map(({ xml }) => xml)];
  return { cases, xml: xmlElement('testsuite', { name, ...countCaseOutcomes(cases), ...others }, content) };
}

function propertiesXml(values: XmlAttributes): string {
  const known = Object.entries(values).filter(([, value]) => value !== undefined);
  return xmlElement(
    'properties',
    {},
    known.map(([name, value]) => xmlElement('property', { name, value }, [])),
  );
}

/**
 * Renders an XML element.
 * @param children the content, which must already be XML elements or escaped text
 */
function xmlElement(name: string, attributes: XmlAttributes, children: readonly string[]): string {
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
