// The assertion for a run on a healthy cluster.
import { existsSync, readFileSync, realpathSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { type RunResultFile, runResultSchema } from '../../../harness/judge/result/result.ts';
import { problemsIn } from '../verdicts.ts';
import type { Ended } from '../holdfast-command.ts';

/** A second attempt would hide the verdict of the first. */
export const NO_RETRIES = ['--retries', '0'] as const;

/**
 * Each scenario has passed with evidence and a clean cluster, or is inconclusive on a busy machine.
 * @param reports the folder whose latest run is meant
 */
export function expectPassed(
  { exitCode, stderr }: Pick<Ended, 'exitCode' | 'stderr'>,
  reports: string,
  scenarios: readonly string[],
): RunResultFile {
  expect(existsSync(join(reports, 'latest')), stderr).toBe(true);
  const folder = realpathSync(join(reports, 'latest'));
  expect(problemsIn(join(folder, 'journal.jsonl'), scenarios), stderr).toEqual([]);
  const result = runResultSchema.parse(JSON.parse(readFileSync(join(folder, 'result.json'), 'utf8')));
  expect([result.cleanupFailures, exitCode], stderr).toEqual([undefined, result.verdict === 'pass' ? 0 : 2]);
  return result;
}
