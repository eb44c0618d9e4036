// Tells the user when a run gets a different verdict on being judged again, which can happen after the checks have changed, and keeps the
// former result.
import { constants, copyFileSync, existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { z } from 'zod';
import type { RunResultFile } from '../judge/result/result.ts';
import { asError, EnvironmentError } from '../util/errors.ts';

const VERDICT_FIELDS = { verdict: z.string(), cleanliness: z.string().optional() };
/** The schema has only the fields that are compared, so that it accepts the results of every holdfast version. */
const storedVerdictsSchema = z.object({
  ...VERDICT_FIELDS,
  scenarios: z.array(
    z.object({ ...VERDICT_FIELDS, name: z.string(), iteration: z.number(), attempt: z.number().optional() }),
  ),
});
type StoredVerdicts = z.infer<typeof storedVerdictsSchema>;
type VerdictAndCleanliness = Pick<StoredVerdicts, 'verdict' | 'cleanliness'>;

/**
 * Copies result.json to result.former-<n>.json if the new result changes a verdict. Call this function before result.json is replaced.
 * @returns messages for the user, or an empty list if no verdict changes
 * @throws EnvironmentError if the copy fails
 */
export function backUpResultIfVerdictChanged(folder: string, result: RunResultFile): readonly string[] {
  const path = join(folder, 'result.json');
  if (!existsSync(path)) return [];
  const stored = readStoredVerdicts(path);
  const changes = stored
    ? [...describeVerdictChanges('the run', stored, result), ...scenarioVerdictChanges(stored, result)]
    : ['the former result cannot be read, so its verdict may have been different'];
  return changes.length === 0
    ? []
    : [...changes, `the former result is kept as ${backUpResultFile(folder, path)}`];
}

/**
 * Returns a message for each scenario whose verdict in the merged result differs from its verdict in the shard.
 * @param folder the run directory of the shard
 */
export function verdictChangesSinceShard(folder: string, merged: RunResultFile): readonly string[] {
  const path = join(folder, 'result.json');
  const stored = readStoredVerdicts(path);
  const changes = stored ? scenarioVerdictChanges(stored, merged) : [];
  return changes.length === 0 ? [] : [...changes, `the former result stays in ${path}`];
}

function readStoredVerdicts(path: string): StoredVerdicts | undefined {
  try {
    return storedVerdictsSchema.parse(JSON.parse(readFileSync(path, 'utf8')));
  } catch {
    return undefined;
  }
}

function scenarioVerdictChanges(stored: StoredVerdicts, result: RunResultFile): readonly string[] {
  const now = new Map(result.scenarios.map((one) => [numberedScenarioName(one), one]));
  return stored.scenarios.flatMap((one) =>
    describeVerdictChanges(
      numberedScenarioName(one),
      one,
      now.get(numberedScenarioName(one)) ?? { verdict: 'none' },
    ),
  );
}

function describeVerdictChanges(
  subject: string,
  before: VerdictAndCleanliness,
  after: VerdictAndCleanliness,
): readonly string[] {
  return (['verdict', 'cleanliness'] as const).flatMap((key) => {
    const [was, is] = [before[key], after[key]];
    return was && is && was !== is ? [`the ${key} of ${subject} has changed: ${was} → ${is}`] : [];
  });
}

/** Returns a label such as "drop-vrrp-only #1" or "drop-vrrp-only #1, attempt 2". */
export function numberedScenarioName({
  name,
  iteration,
  attempt,
}: StoredVerdicts['scenarios'][number]): string {
  return `${name} #${iteration}${attempt === undefined ? '' : `, attempt ${attempt}`}`;
}

function backUpResultFile(folder: string, path: string): string {
  let number = 1;
  const copy = (): string => join(folder, `result.former-${number}.json`);
  while (existsSync(copy())) number += 1;
  try {
    copyFileSync(path, copy(), constants.COPYFILE_EXCL);
    return copy();
  } catch (thrown) {
    throw new EnvironmentError(`cannot keep the former result as ${copy()}: ${asError(thrown).message}`, {
      hint: 'make the folder writable, or see the changes without writing: holdfast judge <run>',
    });
  }
}
