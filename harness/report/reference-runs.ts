// Reads and writes reference-runs.json, which keeps the values of the runs that `holdfast trend --gate` compares with. Without this file,
// deleting old runs could make a worse run the reference.
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { z } from 'zod';
import { failureResultsSchema } from '../judge/result/impact.ts';
import { cleanlinessSchema } from '../judge/result/result.ts';
import { timerResultSchema } from '../judge/result/run-timers.ts';
import { fileDigestsSchema } from '../judge/result/user-files.ts';
import { VERDICTS } from '../judge/result/verdict.ts';
import { UsageError } from '../util/errors.ts';
import { replaceFile } from '../util/files.ts';
import { type TrendRun, API_PREDICTION_KINDS } from './trend/measures.ts';

const REFERENCE_RUNS_FILE = 'reference-runs.json';

export const trendRunSchema: z.ZodType<TrendRun> = z.object({
  id: z.string(),
  startedAt: z.string(),
  topology: z.string(),
  profile: z.string(),
  provider: z.string(),
  rules: z.int().optional(),
  commit: z.string().optional(),
  verdict: z.enum(VERDICTS),
  cleanliness: cleanlinessSchema,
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
});

/** @throws UsageError if reference-runs.json is damaged */
export function readReferenceRuns(reports: string): TrendRun[] {
  const path = join(reports, REFERENCE_RUNS_FILE);
  try {
    return existsSync(path) ? z.array(trendRunSchema).parse(JSON.parse(readFileSync(path, 'utf8'))) : [];
  } catch {
    throw new UsageError(`cannot read ${path}: expected the list of runs that holdfast trend writes`, {
      hint: 'restore the file, or delete it to compare only with the runs that are still in the folder',
    });
  }
}

export function saveReferenceRuns(reports: string, runs: readonly TrendRun[]): void {
  replaceFile(join(reports, REFERENCE_RUNS_FILE), JSON.stringify(runs));
}
