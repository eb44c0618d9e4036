import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { describe, expect, test as base } from 'vitest';
import { goodRun } from '../../test/fixtures/runs/good-run.ts';
import { reportOf, reportOfText } from '../../test/fixtures/runs/record-of.ts';
import { caseText } from '../../test/no-lab/journals/stored.ts';
import { UsageError } from '../util/errors.ts';
import { readRunHistory } from './history.ts';
import { readResult } from './stored-result.ts';
import { toTrendRun } from './trend/measures.ts';

const test = base.extend<{ reports: string }>({
  reports: async ({}, use) => {
    const folder = mkdtempSync(join(tmpdir(), 'holdfast-history-'));
    await use(folder);
    rmSync(folder, { recursive: true });
  },
});

function write(reports: string, id: string, text: string | undefined): void {
  mkdirSync(join(reports, id));
  if (text !== undefined) writeFileSync(join(reports, id, 'result.json'), text);
}

describe('readRunHistory', () => {
  test('returns all results, and the reason for each run without one', ({ reports }) => {
    const result = JSON.stringify(reportOf(goodRun()).result);
    write(reports, '20260202-020000-0002', result);
    write(reports, '20260201-020000-0001', result);
    write(reports, '20260203-020000-0003', undefined);
    write(reports, '20260204-020000-0004', result.slice(0, 100));
    write(reports, '20260205-020000-0005', '{"schemaVersion": 2}');
    write(reports, 'something else', result);
    const { listed, unreadable } = readRunHistory(reports);
    expect(listed).toHaveLength(2);
    expect(unreadable).toEqual([
      expect.stringMatching(/^20260203-020000-0003: .*result\.json does not exist$/),
      expect.stringMatching(/^20260204-020000-0004: .* cannot be read: /),
      expect.stringMatching(/^20260205-020000-0005: .* is not a valid result: run: /),
    ]);
  });

  test('a result of version 1 has the outages and measures that its journal has today', ({ reports }) => {
    const stored = gunzipSync(
      readFileSync(join(import.meta.dirname, '../../test/fixtures/stored/result-1.json.gz')),
    );
    write(reports, '20260201-020000-0001', stored.toString());
    const { runs, unreadable } = readRunHistory(reports);
    const { result } = reportOfText(caseText('haproxy-checks-every-10s'));
    expect(unreadable).toEqual([]);
    const read = readResult(join(reports, '20260201-020000-0001/result.json'));
    expect('scenarios' in read && read.scenarios[0]?.outages).toEqual(result.scenarios[0]?.outages);
    expect(runs).toEqual([{ ...toTrendRun(result), rules: 2 }]);
  });

  test('older results, which only name their probes, give the same measures, except for reads', ({
    reports,
  }) => {
    const { result } = reportOf(goodRun());
    const scenarios = result.scenarios.map((scenario) => ({
      ...scenario,
      probes: scenario.probes.map(({ name, samples, failures }) => ({ name, samples, failures })),
    }));
    write(reports, '20260201-020000-0001', JSON.stringify({ ...result, schemaVersion: 1, scenarios }));
    const [read] = readRunHistory(reports).runs;
    const expected = toTrendRun(result);
    expect(read).toEqual({
      ...expected,
      scenarios: expected.scenarios.map((one) => ({
        ...one,
        measures: { ...one.measures, 'API read outage': undefined },
      })),
    });
  });

  test('fails if the folder does not exist', ({ reports }) => {
    expect(() => readRunHistory(join(reports, 'nowhere'))).toThrow(UsageError);
  });
});
