// How the user's application and checks decide a scenario, on edited journals of real runs.
import { expect, test } from 'vitest';
import { renderJunitXml } from '../../../harness/report/reporters/junit.ts';
import { renderReportMarkdown } from '../../../harness/report/reporters/markdown.ts';
import { renderTerminal } from '../../../harness/report/reporters/terminal.ts';
import { toTrendRun } from '../../../harness/report/trend/measures.ts';
import { reportOfText } from '../../fixtures/runs/record-of.ts';
import { caseText } from './stored.ts';

const ROWS = caseText('rows-missing');
const FAILURE = '"failure":"exit code 1",';

test.each([
  ['passes twice', ROWS.replace(FAILURE, ''), 'pass'],
  ['fails before the fault', ROWS.replace('"name":"rows","when":"before",', `$&${FAILURE}`), 'invalid'],
  ['does not run afterwards', ROWS.replace(/^.*"name":"rows","when":"after".*\n/m, ''), 'inconclusive'],
])('a check that %s', (_, journal, verdict) => {
  expect(reportOfText(journal).result.verdict).toBe(verdict);
});

test('the output of a check is text in Markdown and JUnit', () => {
  const report = reportOfText(ROWS.replace('70 of 938', '```<b>'));
  expect(renderReportMarkdown(report)).toContain('````text\n```<b> acknowledged');
  expect(renderJunitXml(report)).toMatch(/```&\S+;b\S+ acknowledged/);
});

test('the application is not blamed if the cluster has not recovered either', () => {
  const journal = caseText('database-hangs').replace(
    /("ok":false,"findings":.*all etcd members healthy: )yes/,
    '$1no, not healthy: cp-1',
  );
  const text = renderTerminal(reportOfText(journal), { isBrief: true });
  expect(text).toMatch(/^FAIL .*: the cluster did not recover\.[^]*Not restored/m);
  expect(text).not.toContain('did not become ready again');
});

test('without a probe, the column is about the pods of the application', () => {
  const withoutProbe = (line: string): string =>
    JSON.stringify(JSON.parse(line), (key, value) =>
      key === 'probes' && Array.isArray(value) ? value.filter(({ partOf }) => partOf !== 'db') : value,
    );
  const columnOf = (journal: string) => {
    const lines = journal.split('\n').filter((line) => line !== '' && !line.includes('"probe":"db-'));
    const { result } = reportOfText(`${lines.map(withoutProbe).join('\n')}\n`);
    return toTrendRun(result).scenarios[0]?.failures?.[0]?.application;
  };
  expect(columnOf(ROWS)).toMatchObject({ upperMs: 0, of: 'by ready pods' });
  const withOnePod = ROWS.replaceAll(/^.*"pod":"shop\/db-1".*\n/gm, '');
  expect(columnOf(withOnePod)?.lowerMs).toBeGreaterThan(60_000);
});
