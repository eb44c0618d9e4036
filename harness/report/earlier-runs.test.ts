import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { goodRun } from '../../test/fixtures/runs/good-run.ts';
import type { JournalEvent } from '../record/events.ts';
import { buildReportFromJournal, writeReports } from './reports.ts';

function reportsFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-earlier-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return folder;
}

/** @returns the path of its journal */
function addRun(
  reports: string,
  id: string,
  change: Partial<Extract<JournalEvent, { type: 'run.started' }>> = {},
): string {
  const events = goodRun().map((event) =>
    event.type === 'run.started' ? { ...event, ...change, id } : event,
  );
  const folder = join(reports, id);
  const journal = join(folder, 'journal.jsonl');
  mkdirSync(folder);
  writeFileSync(journal, `${events.map((event) => JSON.stringify(event)).join('\n')}\n`);
  writeReports(folder, buildReportFromJournal(journal), { script: '', style: '' });
  return journal;
}

test('a report knows the comparable runs before it, the newest first', () => {
  const reports = reportsFolder();
  addRun(reports, '20260128-020000-0001');
  addRun(reports, '20260129-020000-0002');
  addRun(reports, '20260129-030000-0003', { provider: 'vagrant' });
  addRun(reports, '20260130-020000-0004', { profile: 'v1.36.2' });
  mkdirSync(join(reports, '20260130-030000-0005'));
  const journal = addRun(reports, '20260131-020000-0006');
  addRun(reports, '20260201-020000-0007');
  const ids = buildReportFromJournal(journal).earlier?.map(({ id }) => id);
  expect(ids).toEqual(['20260129-020000-0002', '20260128-020000-0001']);
});

test('a run counts although CI has kept only its result', () => {
  const reports = reportsFolder();
  rmSync(addRun(reports, '20260128-020000-0001'));
  rmSync(addRun(reports, '20260128-030000-0002', { provider: 'vagrant' }));
  expect(buildReportFromJournal(addRun(reports, '20260129-020000-0003')).earlier).toMatchObject([
    { id: '20260128-020000-0001' },
  ]);
});

test('a damaged result is left out, and the first run has no earlier ones', () => {
  const reports = reportsFolder();
  const first = addRun(reports, '20260128-020000-0001');
  expect(buildReportFromJournal(first).earlier).toBeUndefined();
  writeFileSync(join(reports, '20260128-020000-0001', 'result.json'), '{"schemaVersion":');
  expect(buildReportFromJournal(addRun(reports, '20260129-020000-0002')).earlier).toBeUndefined();
});
