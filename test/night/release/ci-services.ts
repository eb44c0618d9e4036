// What GitHub and GitLab do with a job: they fill in its inputs, run its scripts with bash, and keep its reports between runs.
import { spawnSync } from 'node:child_process';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { expect } from 'vitest';
import type { RunResultFile } from '../../../harness/judge/result/result.ts';
import { buildReportFromJournal } from '../../../harness/report/reports.ts';
import { WITHOUT_COMPILER } from '../../support/npm-package.ts';

export const CHECKOUT = join(import.meta.dirname, '../../..');
const RECORDED = join(CHECKOUT, 'test/fixtures/runs/recorded/power-off-vip-holder-all-series.jsonl.gz');
export const [OLDER, LATEST] = ['20260101-020000-0001', '20260102-020000-0001'] as const;

export type Inputs = Readonly<Record<string, { readonly default: string }>>;

export interface Ended {
  readonly code: number | null;
  readonly said: string;
}

export function withInputs(
  script: string,
  pattern: RegExp,
  inputs: Inputs,
  chosen: Readonly<Record<string, string>>,
): string {
  return script.replaceAll(pattern, (_, name: string) => {
    const value = chosen[name] ?? inputs[name]?.default;
    if (value === undefined) throw new Error(`no input ${name}`);
    return value;
  });
}

/** @param prefix a command that runs bash as another user */
export function bash(
  script: string,
  cwd: string,
  env: NodeJS.ProcessEnv = {},
  prefix: readonly string[] = [],
): Ended {
  const args = [...prefix, 'bash', '--noprofile', '--norc', '-e', '-o', 'pipefail', '-c', script];
  const options = { cwd, env: { ...process.env, ...WITHOUT_COMPILER, ...env }, encoding: 'utf8' } as const;
  const { status, stdout, stderr } = spawnSync('env', args, options);
  return { code: status, said: stdout + stderr };
}

/** Judging the recorded run takes longer than all else that the tests do with it. */
const result = recordedResult();

function recordedResult(): RunResultFile {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-recorded-'));
  const journal = join(folder, 'journal.jsonl');
  writeFileSync(journal, gunzipSync(readFileSync(RECORDED)));
  try {
    return buildReportFromJournal(journal).result;
  } finally {
    rmSync(folder, { recursive: true });
  }
}

/** Writes the reports of a run in the job's working directory. --dry-run writes none. */
export function finishRun(cwd: string, id: string): void {
  const reports = join(cwd, 'holdfast-reports');
  mkdirSync(join(reports, id), { recursive: true });
  writeFileSync(join(reports, id, 'result.json'), JSON.stringify({ ...result, run: { ...result.run, id } }));
  for (const name of ['report.html', 'junit.xml']) writeFileSync(join(reports, id, name), '');
  rmSync(join(reports, 'latest'), { force: true });
  symlinkSync(id, join(reports, 'latest'));
}

/** Earlier runs need only their results, for the trend. */
export function expectPruned(cwd: string): void {
  const kept = (id: string): boolean => existsSync(join(cwd, 'holdfast-reports', id, 'report.html'));
  expect([kept(OLDER), kept(LATEST)]).toEqual([false, true]);
  expect(existsSync(join(cwd, 'holdfast-reports', OLDER, 'result.json'))).toBe(true);
}
