// What the findings in the user's files do to the verdict, the first screen and the gate.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { goodRun } from '../../test/fixtures/runs/good-run.ts';
import { reportOf } from '../../test/fixtures/runs/record-of.ts';
import type { LintFinding } from '../domain/finding.ts';
import { runResultSchema } from '../judge/result/result.ts';
import { buildRunResult } from '../judge/assembly/judge.ts';
import type { ClusterLinted, JournalEvent, RunStarted } from '../record/events.ts';
import type { RunReport } from './report.ts';
import { chatOf } from '../../test/support/overview.ts';
import { reportHtml } from './reporters/html/page.ts';
import { renderJunitXml } from './reporters/junit.ts';
import { renderReportMarkdown } from './reporters/markdown.ts';
import { renderTerminal } from './reporters/terminal.ts';
import { buildReportFromJournal } from './reports.ts';
import { type TrendRun, toTrendRun } from './trend/measures.ts';
import { renderTrendText } from './trend/text.ts';
import { computeTrend } from './trend/trend.ts';

const FINDING: LintFinding = {
  id: 'check-ignores-errors',
  severity: 'mistake',
  where: 'cp-1:/etc/keepalived/keepalived.conf',
  files: ['deploy/check.sh:3'],
  what: 'the check uses curl without -f',
  consequence: 'a broken host keeps the VIP',
  remedy: 'add -f',
};
const ACCEPTED = [{ id: FINDING.id, where: 'deploy/check.sh', reason: 'known' }];

const EVENTS = goodRun();
const [STARTED, ...LATER] = EVENTS as [RunStarted, ...JournalEvent[]];
const GOOD = reportOf(EVENTS);

function startOf(more: Partial<RunStarted> = {}): RunStarted {
  const userFiles = { folder: '/repo', hosts: {}, kubeadm: [{ source: 'kubeadm.yaml', digest: '1' }] };
  return { ...STARTED, topology: { ...STARTED.topology, userFiles }, lint: { accept: [] }, ...more };
}

function lintedWith(more: Partial<ClusterLinted>): ClusterLinted {
  return { type: 'cluster.linted', atMs: 0, findings: [], notChecked: [], settings: {}, ...more };
}

/** Judges only the run anew, because its scenario stays the same. */
function reportWith(linted: Partial<ClusterLinted> | undefined, run = startOf()): RunReport {
  const events = [
    ...(linted ? [lintedWith(linted)] : []),
    ...LATER.filter(({ type }) => type === 'run.finished'),
  ];
  return { ...GOOD, result: buildRunResult({ run, events, unreadableLines: 0 }, GOOD.result.scenarios) };
}

test.each<[string, Partial<ClusterLinted> | undefined, RunStarted, string]>([
  ['no finding', {}, startOf(), 'pass'],
  ['a mistake', { findings: [FINDING] }, startOf(), 'fail'],
  ['a note', { findings: [{ ...FINDING, severity: 'note' }] }, startOf(), 'pass'],
  ['an accepted finding', { findings: [FINDING] }, startOf({ lint: { accept: ACCEPTED } }), 'pass'],
  ['an unread host', { notChecked: ['cp-1: timeout'] }, startOf(), 'inconclusive'],
  ['no survey', undefined, startOf(), 'inconclusive'],
  ["holdfast's own design", undefined, STARTED, 'pass'],
])('a run whose scenario passed, with %s', (_, linted, run, verdict) => {
  expect(reportWith(linted, run).result.verdict).toBe(verdict);
});

test('every report names the file of a finding, its remedy, and the changed files', () => {
  const changedFiles = { since: 'earlier', changed: ['deploy/other.cfg'], added: [], removed: [] };
  const report = { ...reportWith({ findings: [FINDING] }), changedFiles };
  expect(runResultSchema.safeParse(report.result).error).toBeUndefined();
  expect(renderTerminal(report, { isBrief: true })).toContain(
    'FAIL Your cluster came through losing the active node, but your files have a defect.',
  );
  for (const text of [
    renderTerminal(report, { isBrief: true }),
    renderReportMarkdown(report).split('| Result |')[0],
    /<header.*?<table/s.exec(reportHtml(report, { script: '', style: '' }))?.[0],
    /<testsuite .*?<\/testsuite>/s.exec(renderJunitXml(report))?.[0],
    chatOf(report),
  ])
    for (const part of ['deploy/check.sh:3', 'Add -f', 'deploy/other.cfg']) expect(text).toContain(part);
});

test('a finding of one shard fails the merged run, until other settings accept it', () => {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-findings-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const shard = { current: 1, total: 1, wholePlan: STARTED.plan };
  const events = [startOf(), startOf({ shard }), lintedWith({ findings: [FINDING] }), ...LATER];
  const journal = join(folder, 'journal.jsonl');
  writeFileSync(journal, events.map((event) => `${JSON.stringify(event)}\n`).join(''));
  expect(buildReportFromJournal(journal).result.verdict).toBe('fail');
  expect(buildReportFromJournal(journal, { acceptFindings: ACCEPTED }).result.verdict).toBe('pass');
});

test('a merged run has the design and the plan that its shards found after the commands', () => {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-findings-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const provision = { folder, commands: [], digest: '', outcome: { hasLeftCluster: true, standIns: [] } };
  const descriptor = { runId: 'a', provider: 'containers', topology: { ...startOf().topology, provision } };
  const wholePlan = [...STARTED.plan, 'of-another-shard'];
  const ready = { type: 'lab.ready', atMs: 0, descriptor, reused: false, plan: STARTED.plan, wholePlan };
  const plan = ['left-out'];
  const shard = { current: 1, total: 2, wholePlan: plan };
  const later = LATER.filter(({ type }) => type !== 'lab.ready');
  const events = [startOf({ plan }), startOf({ plan, shard }), ready, ...later];
  const journal = join(folder, 'journal.jsonl');
  writeFileSync(journal, events.map((event) => `${JSON.stringify(event)}\n`).join(''));
  const report = buildReportFromJournal(journal);
  expect(report.plan).toEqual(wholePlan);
  expect(renderTerminal(report, { isBrief: true })).toContain(
    'Not tested: your pod network and DNS (holdfast supplied its own)',
  );
  expect(renderTerminal(report)).toContain('cluster: your commands');
});

test.each([
  ['api outage 1s', ['advert_int']],
  ['api outage 60s', []],
])('the limit "%s" is blamed on %j', (limit, expected) => {
  const settings = { advert_int: { files: ['deploy/keepalived.conf:7'], values: ['advert_int 1'] } };
  const limited = LATER.map((event) =>
    event.type === 'scenario.started'
      ? { ...event, checks: [...event.checks, 'limits-kept'], limits: [limit] }
      : event,
  );
  const report = reportOf([startOf(), lintedWith({ settings }), ...limited]);
  expect(report.result.userFiles?.slowSettings.map(({ setting }) => setting)).toEqual(expected);
  const isNamed = /Do first +advert_int 1 accounts for .*\n.*\n +deploy\/keepalived\.conf:7\n/.test(
    renderTerminal(report, { isBrief: true }),
  );
  expect(isNamed).toBe(expected.length > 0);
});

function gateText(...runs: readonly Partial<TrendRun>[]): string {
  const all = runs.map((run, day) => ({
    ...toTrendRun(GOOD.result),
    id: `day-${day}`,
    startedAt: `${day}`,
    ...run,
  }));
  const trend = computeTrend(all, { last: 30, newest: 1 });
  return trend ? renderTrendText(trend, false, []) : '';
}

test('the gate counts a finding in the first run', () => {
  expect(gateText(toTrendRun(reportWith({ findings: [FINDING] }).result))).toMatch(
    /^Your files have a defect: deploy\/check.sh:3: the check uses curl without -f\.$/m,
  );
});

test('the gate compares the files with those of the last run that was neither failed nor worse', () => {
  const [fast, slow] = [{ promisesMs: { loss: 4000 } }, { promisesMs: { loss: 31_000 } }];
  const files = { a: '2', b: '2', d: '1' };
  expect(
    gateText(
      { ...fast, files: { a: '1', b: '1', c: '1' } },
      { ...fast, files: { a: '2', b: '1', c: '1' } },
      { ...slow, files },
      { ...fast, files, verdict: 'fail' },
      { ...slow, files },
    ),
  ).toContain('Changed since run day-1 passed: b, d (added), c (removed).');
  expect(gateText({ ...fast, files: { a: '1' } }, { ...fast, files })).not.toContain('Changed');
});
