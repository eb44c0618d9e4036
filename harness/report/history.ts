// Reads the results of all runs in a reports folder.
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type RunResultFile, runResultSchema } from '../judge/result.ts';
import { upgradedResult } from '../record/upgrade.ts';
import { asError, UsageError } from '../util/errors.ts';

/** Start time and random digits; sorts by time. */
export const RUN_ID = /^\d{8}-\d{6}-[0-9a-f]+$/;

export interface History {
  /** Oldest first. */
  readonly results: readonly RunResultFile[];
  /** Run folders without a readable result, each with the reason. */
  readonly unreadable: readonly string[];
  /** The newest result.json cannot be read, so the last of the results is not that of the newest run. */
  readonly isNewestDamaged: boolean;
}

/** @param read replaced by callers that cache results. @throws UsageError when the folder does not exist */
export function readHistory(reports: string, read: typeof readResult = readResult): History {
  if (!existsSync(reports)) {
    throw new UsageError(`reports folder ${reports} does not exist`, {
      hint: 'record a run with holdfast run, or choose another folder with --reports',
    });
  }
  const results: RunResultFile[] = [];
  const unreadable: string[] = [];
  const ids = readdirSync(reports).filter((name) => RUN_ID.test(name));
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

/** The result of a run, or the reason why it is missing. */
export function readResult(path: string): RunResultFile | { readonly missing: string } {
  if (!existsSync(path)) return { missing: `${path} does not exist` };
  try {
    const parsed = runResultSchema.safeParse(JSON.parse(readFileSync(path, 'utf8')));
    if (parsed.success) return upgradedResult(parsed.data);
    const [issue] = parsed.error.issues;
    return {
      missing: `${path} is not a valid result: ${issue?.path.join('.') ?? ''}: ${issue?.message ?? ''}`,
    };
  } catch (thrown) {
    return { missing: `${path} cannot be read: ${asError(thrown).message}` };
  }
}
