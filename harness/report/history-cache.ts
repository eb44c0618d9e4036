// Remembers what was read from the results in a reports folder, because a result of a whole night has megabytes. The file can be deleted.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { z } from 'zod';
import { replaceFile } from '../util/files.ts';
import { PACKAGE_JSON } from '../util/version.ts';
import { trendRunSchema } from './reference-runs.ts';
import { listedRunSchema } from './trend/listed-run.ts';

const CACHE_FILE = '.history.json';

const cacheSchema = z.object({
  holdfast: z.literal(PACKAGE_JSON.version),
  /** By the name of the run's folder. A stamp changes with the file, and `run` is a text if the file is damaged. */
  results: z.record(z.string(), z.object({ stamp: z.string(), run: z.union([listedRunSchema, z.string()]) })),
  /** Only the runs that the next comparison needs. */
  runs: z.array(trendRunSchema),
});

export type HistoryCache = Omit<z.infer<typeof cacheSchema>, 'holdfast'>;

export function readHistoryCache(reports: string): HistoryCache {
  try {
    return cacheSchema.parse(JSON.parse(readFileSync(join(reports, CACHE_FILE), 'utf8')));
  } catch {
    return { results: {}, runs: [] };
  }
}

export function writeHistoryCache(reports: string, cache: HistoryCache): void {
  try {
    replaceFile(join(reports, CACHE_FILE), JSON.stringify({ ...cache, holdfast: PACKAGE_JSON.version }));
  } catch {
    // A folder that is read-only is read again each time.
  }
}
