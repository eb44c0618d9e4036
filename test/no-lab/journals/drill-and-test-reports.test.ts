// The first screen of a drill, and of an application's tests, in every medium.
import { expect, test } from 'vitest';
import { reportHtml } from '../../../harness/report/reporters/html/page.ts';
import { renderReportMarkdown } from '../../../harness/report/reporters/markdown.ts';
import { renderTerminal } from '../../../harness/report/reporters/terminal.ts';
import type { RunReport } from '../../../harness/report/report.ts';
import { renderIndexPage } from '../../../harness/report/trend/index-page.ts';
import { historyOf } from '../../fixtures/runs/history-of.ts';
import { DRILLS } from '../../night/drills/catalogue.ts';
import { chatOf, overviewOf, rowsOf } from '../../support/overview.ts';
import { journalRecord, reportOfRecord } from './stored.ts';

const reportOf = (name: string): RunReport => reportOfRecord(journalRecord(name));
const pageOf = (report: RunReport): string => reportHtml(report, { script: '', style: '' });

function firstScreens(report: RunReport): string[] {
  return [
    renderTerminal(report, { isBrief: true }),
    chatOf(report),
    renderReportMarkdown(report).split('<details')[0] ?? '',
    pageOf(report).split('class="folds"')[0] ?? '',
  ];
}

test.each(DRILLS)('the drill $name has its three lines and its mistake first', ({ name, mistake }) => {
  const report = reportOf(`drills/${name}`);
  for (const text of firstScreens(report)) {
    expect(text).toMatch(/Time to recover: [^]*Data lost: [^]*Cluster: (whole|not whole|not checked)/);
    expect(text).not.toMatch(/Survives|cluster (was restored|recovered)/);
  }
  expect(overviewOf(report).action.cause).toBe(mistake);
});

test('the page of a drill has the failed step with its output as text, and links the record', () => {
  const report = reportOf('drills/hangs');
  expect(rowsOf(report)[0]?.notes.join()).toContain('repair[0] (echo)');
  expect(pageOf(report)).toMatch(/href="drill\.md"[^]*Your runbook[^]*&lt;b&gt;waiting&lt;\/b&gt;/);
});

test('the trend draws the time to recover and the data loss', () => {
  const { result } = reportOf('drills/restore-all');
  const nights = ['1', '2'].map((night) => ({
    ...result,
    run: { ...result.run, id: result.run.id + night },
  }));
  const [, charts] = renderIndexPage(historyOf(nights), { style: '' }).split(/class="(?:multiples|folds)"/);
  expect(charts).toContain('time to recover');
  expect(charts).toContain('data loss');
});

test('a failed test of an application has its title, its probe and its logs, and no advice on the design', () => {
  const report = reportOf('applications/partition');
  expect(rowsOf(report)).toMatchObject([
    {
      result: 'fails',
      label: 'orders survive a partition of the primary',
      figure: '“orders” down for 23 s, until the repair',
      limit: { text: 'your limit is 20 s' },
    },
  ]);
  for (const text of firstScreens(report)) expect(text).not.toMatch(/design|keepalived|logapi|Unexplained/);
  expect(renderTerminal(report, { isBrief: true })).toMatch(/shop\/redis-server-\d +sentinel: /);
  expect(pageOf(report)).toMatch(/writes of holdfast\S+ own to the API/);
});
