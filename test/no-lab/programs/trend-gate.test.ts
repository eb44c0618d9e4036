// holdfast trend --gate and --accept, with the real program in a project folder.
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { goodRun } from '../../fixtures/runs/good-run.ts';
import { reportOf } from '../../fixtures/runs/record-of.ts';

const HOLDFAST = join(import.meta.dirname, '../../../bin/holdfast.mjs');
const BASELINE = 'holdfast.yaml';
const FORMER_BASELINE = 'holdfast-baseline.yaml';
const LIMIT = { timeout: 120_000 };
const { result } = reportOf(goodRun());
const cwd = mkdtempSync(join(tmpdir(), 'holdfast-gate-'));

beforeEach(() => {
  mkdirSync(cwd, { recursive: true });
});
afterEach(() => rmSync(cwd, { recursive: true }));

/** @returns the path of its result */
function addNight(
  day: number,
  { longerMs = 0, failed = '', harm = '', profile = result.run.profile } = {},
): string {
  const id = `2026010${day}-020000-0001`;
  const run = { ...result.run, id, profile, startedAt: `2026-01-0${day}T02:00:00.000Z` };
  const scenarios = result.scenarios.map((one) => ({
    ...one,
    outages: one.outages.map((outage) => ({ ...outage, lowerMs: outage.lowerMs + longerMs })),
    ...(failed && {
      verdict: 'fail',
      checks: [{ name: failed, verdict: 'fail', limit: '', explanation: '' }],
    }),
    ...(harm && { violations: [{ check: failed, harm, subject: 'api', explanation: '' }] }),
  }));
  mkdirSync(join(cwd, 'reports', id), { recursive: true });
  const path = join(cwd, 'reports', id, 'result.json');
  writeFileSync(path, JSON.stringify({ ...result, run, scenarios }));
  return path;
}

function expectTrend(flags: string, code: number, text: RegExp): void {
  const argv = [HOLDFAST, 'trend', ...flags.split(' ')];
  const { status, stdout, stderr } = spawnSync(process.execPath, argv, { cwd, encoding: 'utf8' });
  expect(`${stdout}${stderr}`.replaceAll(/\s+/g, ' ')).toMatch(text);
  expect(status).toBe(code);
}

test('a regression outlives its reference run, until it is accepted', LIMIT, () => {
  const good = addNight(1);
  expectTrend('--gate', 0, /Nothing was compared/);
  rmSync(join(good, '..'), { recursive: true });
  addNight(2, { longerMs: 20_000 });
  addNight(3, { longerMs: 20_000 });
  expectTrend('--newest 3 --last 1 --gate', 1, /went from 3\.4 s to 23\.4 s.*holdfast trend --accept/);
  const proposed = readFileSync(join(cwd, 'reports/proposed-baseline.yaml'), 'utf8');
  expectTrend('--accept', 0, /Accepted/);
  expect(readFileSync(join(cwd, BASELINE), 'utf8')).toBe(proposed);
  expectTrend('--gate', 0, /No regression/);
  rmSync(join(cwd, 'reports'), { recursive: true });
  addNight(4, { longerMs: 50_000 });
  expectTrend('--gate', 1, /went from 23\.4 s to 53\.4 s/);
  addNight(5, { profile: 'v1.99.0' });
  expectTrend('--gate', 0, /Nothing was compared.*another topology, release or provider/);
});

test.each(['acknowledged-writes-kept', 'answers-right'])(
  'a failure of %s cannot be accepted',
  LIMIT,
  (failed) => {
    addNight(1, { failed });
    expectTrend('--gate', 1, /cannot be accepted/);
    expectTrend('--accept', 3, /cannot accept run/);
    expect(existsSync(join(cwd, BASELINE))).toBe(false);
    writeFileSync(join(cwd, FORMER_BASELINE), `lab:\n  failedChecks: { soak: [${failed}] }\n  seconds: {}\n`);
    expectTrend('--gate', 3, /holdfast-baseline\.yaml:2:\d+.*cannot be accepted.*correct the file/);
  },
);

test('a failing scenario that no longer recovers is a regression, until it is accepted', LIMIT, () => {
  const failed = 'outcome-as-expected';
  const first = addNight(1, { failed, harm: 'outage' });
  expectTrend('--gate', 0, /Nothing was compared/);
  rmSync(join(first, '..'), { recursive: true });
  addNight(2, { failed, harm: 'recovery' });
  expectTrend('--gate', 1, /has a new violation \(no recovery of api\)/);
  expectTrend('--accept', 0, /Accepted/);
  expectTrend('--gate', 0, /No regression/);
});

test('the former baseline file counts until holdfast.yaml has a baseline for that kind of run', LIMIT, () => {
  addNight(1);
  addNight(2, { longerMs: 20_000 });
  expectTrend('--gate', 1, /went from 3\.4 s to 23\.4 s/);
  const proposed = readFileSync(join(cwd, 'reports/proposed-baseline.yaml'), 'utf8');
  const withoutKey = proposed.replace('baseline:\n', '');
  writeFileSync(join(cwd, FORMER_BASELINE), proposed);
  expectTrend('--gate', 0, /No regression/);
  writeFileSync(join(cwd, FORMER_BASELINE), withoutKey);
  addNight(3, { longerMs: 50_000 });
  expectTrend('--gate', 1, /went from 23\.4 s to 53\.4 s/);
  expectTrend('--accept', 0, /It replaces holdfast-baseline\.yaml/);
  expectTrend('--gate', 0, /No regression/);
  expect(readFileSync(join(cwd, FORMER_BASELINE), 'utf8')).toBe(withoutKey);
});

test('damaged files do not pass the gate', LIMIT, () => {
  addNight(1);
  writeFileSync(addNight(2), '{');
  expectTrend('--gate', 2, /its result is damaged/);
  writeFileSync(join(cwd, 'reports/reference-runs.json'), '[1]');
  expectTrend('--gate', 3, /reference-runs\.json: expected/);
});
