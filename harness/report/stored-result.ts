// Reads the result.json of a run, of any version.
import { existsSync, readFileSync } from 'node:fs';
import { type RunResultFile, runResultSchema } from '../judge/result/result.ts';
import { upgradeStoredResult } from '../judge/result/upgrade.ts';
import { asError } from '../util/errors.ts';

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
