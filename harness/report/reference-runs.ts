// Reads and writes reference-runs.json, which keeps the values of the runs that `holdfast trend --gate` compares with. Without this file,
// deleting old runs could make a worse run the reference.
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { z } from 'zod';
import { failures } from '../judge/failure-schema.ts';
import { timerResult } from '../judge/run-timers.ts';
import { VERDICTS } from '../judge/verdict.ts';
import { UsageError } from '../util/errors.ts';
import { groupedBy } from '../util/grouped.ts';
import { inOrder, kindOf, type Night, PREDICTIONS } from './trend/measures.ts';
import { compareNights } from './trend/regressions.ts';

const FILE = 'reference-runs.json';

const schema: z.ZodType<Night[]> = z.array(
  z.object({
    id: z.string(),
    startedAt: z.string(),
    topology: z.string(),
    profile: z.string(),
    provider: z.string(),
    verdict: z.enum(VERDICTS),
    cleanliness: z.enum(['clean', 'dirty', 'unknown']),
    promisesMs: z.record(z.string(), z.union([z.number(), z.literal('never')])),
    timers: z.array(timerResult).optional(),
    scenarios: z.array(
      z.object({
        name: z.string(),
        verdict: z.enum(VERDICTS),
        retried: z.boolean(),
        measures: z.record(z.string(), z.number()),
        failures,
        failedChecks: z.array(z.string()),
        predicted: z.enum(PREDICTIONS),
      }),
    ),
  }),
);

/**
 * Adds the stored reference runs whose result files have been deleted.
 * @returns all runs, oldest first
 * @throws UsageError if reference-runs.json is damaged
 */
export function withReferenceRuns(reports: string, nights: readonly Night[]): Night[] {
  const present = new Set(nights.map(({ id }) => id));
  return inOrder([...read(join(reports, FILE)).filter(({ id }) => !present.has(id)), ...nights]);
}

function read(path: string): Night[] {
  try {
    return existsSync(path) ? schema.parse(JSON.parse(readFileSync(path, 'utf8'))) : [];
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
export function saveReferenceRuns(reports: string, nights: readonly Night[]): void {
  const needed = new Set(
    [...groupedBy(nights, kindOf).values()].flatMap((alike) => {
      const { outcomes, times } = compareNights(alike);
      return [...outcomes, ...times].flatMap(({ decisive }) => decisive);
    }),
  );
  const path = join(reports, FILE);
  writeFileSync(`${path}.new`, JSON.stringify(nights.filter((night) => needed.has(night))));
  renameSync(`${path}.new`, path);
}
