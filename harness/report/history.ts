// Reads the results of all runs in a reports folder.
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type RunResultFile, runResultSchema } from '../judge/result/result.ts';
import { upgradeStoredResult } from '../judge/result/upgrade.ts';
import { asError, UsageError } from '../util/errors.ts';

/** A run ID is the start time followed by random hex digits, so run IDs sort by time. */
export const RUN_ID_PATTERN = /^\d{8}-\d{6}-[0-9a-f]+$/;

export interface RunHistory {
  /** The readable results, oldest first. */
  readonly results: readonly RunResultFile[];
  /** Run folders without a readable result, each with the reason. */
  readonly unreadable: readonly string[];
  /** Whether the newest result.json is unreadable. If so, the last element of `results` belongs to an older run. */
  readonly isNewestDamaged: boolean;
}

/**
 * Reads the result of every run in the reports folder.
 * @param read the function that reads one result; callers can pass a caching version
 * @throws UsageError if the folder does not exist
 */
export function readRunHistory(reports: string, read: typeof readResult = readResult): RunHistory {
  if (!existsSync(reports)) {
    throw new UsageError(`reports folder ${reports} does not exist`, {
      hint: 'record a run with holdfast run, or choose another folder with --reports',
    });
  }
  const results: RunResultFile[] = [];
  const unreadable: string[] = [];
  const ids = readdirSync(reports).filter((name) => RUN_ID_PATTERN.test(name));
  let isNewestDamaged = false;
  for (const id of ids.sort()) {
    const path = join(reports, id, 'result.json');
    const found = read(path);
    if (existsSync(path)) isNewestDamaged = 'missing' in found;
    if ('missing' in found) unreadable.push(`${id}: ${found.missing}`);
    else results.push(found);
  }
  return { results, unreadable, isNewestDamaged };
}

/** Reads a result.json. If the file is missing or invalid, returns the reason instead. */
export function readResult(path: string): RunResultFile | { readonly missing: string } {
  if (!existsSync(path)) return { missing: `${path} does not exist` };
  try {
    const parsed = runResultSchema.safeParse(upgradeStoredResult(JSON.parse(readFileSync(path, 'utf8'))));
    if (parsed.success) return parsed.data;
    const [issue] = parsed.error.issues;
    return {
      missing: `${path} is not a valid result: ${issue?.path.join('.') ?? ''}: ${issue?.message ?? ''}`,
    };
  } catch (thrown) {
    return { missing: `${path} cannot be read: ${asError(thrown).message}` };
  }
}
