// Reads and writes reference-runs.json, which keeps the values of the runs that `holdfast trend --gate` compares with. Without this file,
// deleting old runs could make a worse run the reference.
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { z } from 'zod';
import { failureResultsSchema } from '../judge/result/impact.ts';
import { timerResultSchema } from '../judge/result/run-timers.ts';
import { fileDigestsSchema } from '../judge/result/user-files.ts';
import { VERDICTS } from '../judge/result/verdict.ts';
import { UsageError } from '../util/errors.ts';
import { replaceFile } from '../util/files.ts';
import { lastGoodRun } from './trend/changed-files.ts';
import {
  sortRunsByStartTime,
  comparableRunKey,
  type TrendRun,
  API_PREDICTION_KINDS,
} from './trend/measures.ts';
import { compareRunHistory } from './trend/regressions.ts';

const REFERENCE_RUNS_FILE = 'reference-runs.json';

const referenceRunsSchema: z.ZodType<TrendRun[]> = z.array(
  z.object({
    id: z.string(),
    startedAt: z.string(),
    topology: z.string(),
    profile: z.string(),
    provider: z.string(),
    rules: z.int().optional(),
    commit: z.string().optional(),
    verdict: z.enum(VERDICTS),
    cleanliness: z.enum(['clean', 'dirty', 'unknown']),
    promisesMs: z.record(z.string(), z.union([z.number(), z.literal('never')])),
    timers: z.array(timerResultSchema).optional(),
    files: fileDigestsSchema.optional(),
    findings: z.array(z.string()).optional(),
    scenarios: z.array(
      z.object({
        name: z.string(),
        verdict: z.enum(VERDICTS),
        retried: z.boolean(),
        measures: z.record(z.string(), z.number()),
        failures: failureResultsSchema,
        failedChecks: z.array(z.string()),
        violations: z.array(z.string()).optional(),
        predicted: z.enum(API_PREDICTION_KINDS),
      }),
    ),
  }),
);

/**
 * Adds the stored reference runs whose result files have been deleted.
 * @returns all runs, oldest first
 * @throws UsageError if reference-runs.json is damaged
 */
export function withReferenceRuns(reports: string, allRuns: readonly TrendRun[]): TrendRun[] {
  const present = new Set(allRuns.map(({ id }) => id));
  return sortRunsByStartTime([
    ...readReferenceRuns(join(reports, REFERENCE_RUNS_FILE)).filter(({ id }) => !present.has(id)),
    ...allRuns,
  ]);
}

function readReferenceRuns(path: string): TrendRun[] {
  try {
    return existsSync(path) ? referenceRunsSchema.parse(JSON.parse(readFileSync(path, 'utf8'))) : [];
  } catch {
    throw new UsageError(`cannot read ${path}: expected the list of runs that holdfast trend writes`, {
      hint: 'restore the file, or delete it to compare only with the runs that are still in the folder',
    });
  }
}

/**
 * Stores the runs that later comparisons depend on.
 * @param allRuns all runs, oldest first
 */
export function saveReferenceRuns(reports: string, allRuns: readonly TrendRun[]): void {
  const needed = new Set(
    [...Map.groupBy(allRuns, comparableRunKey).values()].flatMap((alike) => {
      const { outcomes, times } = compareRunHistory(alike);
      const good = lastGoodRun(alike, alike[0]?.topology ?? '');
      return [...[...outcomes, ...times].flatMap(({ decisive }) => decisive), ...(good ? [good] : [])];
    }),
  );
  replaceFile(join(reports, REFERENCE_RUNS_FILE), JSON.stringify(allRuns.filter((run) => needed.has(run))));
}
