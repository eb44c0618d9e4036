// Tells the user when a run gets a different verdict on being judged again, which can happen after the checks have changed, and keeps the
// former result.
import { constants, copyFileSync, existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { z } from 'zod';
import type { RunResultFile } from '../judge/result.ts';
import { asError, EnvironmentError } from '../util/errors.ts';

const OUTCOME = { verdict: z.string(), cleanliness: z.string().optional() };
/** The schema has only the fields that are compared, so that it accepts the results of every holdfast version. */
const storedSchema = z.object({
  ...OUTCOME,
  scenarios: z.array(
    z.object({ ...OUTCOME, name: z.string(), iteration: z.number(), attempt: z.number().optional() }),
  ),
});
type Stored = z.infer<typeof storedSchema>;
type Outcome = Pick<Stored, 'verdict' | 'cleanliness'>;

/**
 * Copies result.json to result.former-<n>.json if the new result changes a verdict. Call this function before result.json is replaced.
 * @returns messages for the user, or an empty list if no verdict changes
 * @throws EnvironmentError if the copy fails
 */
export function keepFormerResult(folder: string, result: RunResultFile): readonly string[] {
  const path = join(folder, 'result.json');
  if (!existsSync(path)) return [];
  const stored = readStored(path);
  const changes = stored
    ? [...changesOf('the run', stored, result), ...scenarioChanges(stored, result)]
    : ['the former result cannot be read, so its verdict may have been different'];
  return changes.length === 0 ? [] : [...changes, `the former result is kept as ${keptCopy(folder, path)}`];
}

/**
 * Returns a message for each scenario whose verdict in the merged result differs from its verdict in the shard.
 * @param folder the run directory of the shard
 */
export function changesSinceShard(folder: string, merged: RunResultFile): readonly string[] {
  const path = join(folder, 'result.json');
  const stored = readStored(path);
  const changes = stored ? scenarioChanges(stored, merged) : [];
  return changes.length === 0 ? [] : [...changes, `the former result stays in ${path}`];
}

function readStored(path: string): Stored | undefined {
  try {
    return storedSchema.parse(JSON.parse(readFileSync(path, 'utf8')));
  } catch {
    return undefined;
  }
}

function scenarioChanges(stored: Stored, result: RunResultFile): readonly string[] {
  const now = new Map(result.scenarios.map((one) => [numbered(one), one]));
  return stored.scenarios.flatMap((one) =>
    changesOf(numbered(one), one, now.get(numbered(one)) ?? { verdict: 'none' }),
  );
}

function changesOf(subject: string, before: Outcome, after: Outcome): readonly string[] {
  return (['verdict', 'cleanliness'] as const).flatMap((key) => {
    const [was, is] = [before[key], after[key]];
    return was && is && was !== is ? [`the ${key} of ${subject} has changed: ${was} → ${is}`] : [];
  });
}

/** Returns a label such as "drop-vrrp-only #1" or "drop-vrrp-only #1, attempt 2". */
export function numbered({ name, iteration, attempt }: Stored['scenarios'][number]): string {
  return `${name} #${iteration}${attempt === undefined ? '' : `, attempt ${attempt}`}`;
}

function keptCopy(folder: string, path: string): string {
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
