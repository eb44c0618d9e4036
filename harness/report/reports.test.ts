import { appendFileSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, test as base } from 'vitest';
import { goodRun } from '../../test/fixtures/runs/good-run.ts';
import { reportOf } from '../../test/fixtures/runs/record-of.ts';
import type { JournalEvent } from '../record/events.ts';
import { JournalReader, readRun } from '../record/journal.ts';
import { REPORTERS } from './reporters/index.ts';
import type { Reporter } from './report.ts';
import { ReportBuilder, buildReportFromJournal, writeReports } from './reports.ts';

const test = base.extend<{ folder: string }>({
  folder: async ({}, use) => {
    const folder = mkdtempSync(join(tmpdir(), 'holdfast-reports-'));
    await use(folder);
    rmSync(folder, { recursive: true });
  },
});

const ASSETS = { script: '', style: '' };
const lines = goodRun().map((event) => JSON.stringify(event));
const report = reportOf(goodRun());
const broken: Reporter = {
  name: 'broken',
  summary: 'always throws',
  file: 'broken.txt',
  render: () => {
    throw new Error('no luck');
  },
};

test('all reports are written, without leftover temporary files', ({ folder }) => {
  const { paths, errors } = writeReports(folder, report, ASSETS);
  expect(errors).toEqual([]);
  // This run has no drill.
  for (const { file } of REPORTERS.filter(({ name }) => name !== 'drill'))
    expect(paths.some((path) => path.startsWith(join(folder, file)))).toBe(true);
  const written = readdirSync(folder, { recursive: true, encoding: 'utf8' }).toSorted();
  expect(written).toEqual([
    'diagrams',
    'diagrams/power-off-vip-holder.mmd',
    'diagrams/run.mmd',
    'diagrams/topology.mmd',
    'junit.xml',
    'metrics.prom',
    'report.html',
    'report.md',
    'result.json',
    'tolerance.md',
  ]);
});

test('the page links to the files beside it that exist, and to no others', ({ folder }) => {
  writeFileSync(join(folder, 'journal.jsonl'), '');
  writeReports(folder, report, ASSETS);
  const html = readFileSync(join(folder, 'report.html'), 'utf8');
  const links = [...html.matchAll(/href="([^"#:]+)"/g)].map(([, link]) => link);
  expect(links).toEqual(['journal.jsonl', 'result.json', 'junit.xml', 'report.md', 'tolerance.md']);
});

test('a failed reporter does not affect the others', ({ folder }) => {
  const { paths, errors } = writeReports(folder, report, ASSETS, [broken, ...REPORTERS]);
  expect(paths).toHaveLength(9);
  expect(errors).toMatchObject([
    {
      message: `writing the broken report to ${join(folder, 'broken.txt')} failed`,
      cause: { message: 'no luck' },
    },
  ]);
});

test('a failed reporter leaves the old report in place', ({ folder }) => {
  writeFileSync(join(folder, 'broken.txt'), 'old');
  writeReports(folder, report, ASSETS, [broken]);
  expect(readFileSync(join(folder, 'broken.txt'), 'utf8')).toBe('old');
});

describe('the report of a journal', () => {
  test('is the same if the file is read at once or line by line', ({ folder }) => {
    const path = join(folder, 'journal.jsonl');
    writeFileSync(path, `${lines.join('\n')}\n{"type":"sam`);
    expect(buildReportFromJournal(path)).toEqual({ ...reportOf(readRun(path).events), unreadableLines: 1 });
    expect(buildReportFromJournal(path).unreadableLines).toBe(1);
  });

  test('is the same if the journal is read while it grows', ({ folder }) => {
    const path = join(folder, 'journal.jsonl');
    const builder = new ReportBuilder(path);
    const reader = new JournalReader(path);
    const cuts = [1, 12, lines.findIndex((line) => line.includes('"scenario.finished"')) + 1, lines.length];
    writeFileSync(path, '');
    cuts.forEach((cut, index) => {
      appendFileSync(path, `${lines.slice(cuts[index - 1] ?? 0, cut).join('\n')}\n`);
      for (const event of reader.read()) builder.add(event);
    });
    expect(builder.report(reader.unreadableLines)).toEqual(buildReportFromJournal(path));
  });

  test('gets the logs that are collected after a scenario was judged', () => {
    const builder = new ReportBuilder('journal.jsonl');
    for (const event of goodRun()) builder.add(event);
    const before = builder.report(0).scenarios;
    const logs: JournalEvent = { type: 'logs.collected', atMs: 1e6, lines: [], missing: ['cp-a: no answer'] };
    builder.add(logs);
    expect(builder.report(0).scenarios).toEqual(before.map((scenario) => ({ ...scenario, logs })));
  });

  test('exists for a run that has not ended', ({ folder }) => {
    const path = join(folder, 'journal.jsonl');
    writeFileSync(path, `${lines.slice(0, 5).join('\n')}\n`);
    const { result, plan } = buildReportFromJournal(path);
    expect(result.run.interrupted).toMatch(/^the record ends .* the run was killed or is still running$/);
    expect(plan).toEqual(['power-off-vip-holder']);
  });

  test('is an error for files that are not a journal', ({ folder }) => {
    writeFileSync(join(folder, 'empty'), '');
    expect(() => buildReportFromJournal(join(folder, 'empty'))).toThrow(/empty:1: not a holdfast journal/);
    expect(() => buildReportFromJournal(join(folder, 'missing'))).toThrow(/cannot read the journal/);
  });
});
