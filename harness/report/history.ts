// Reads the runs in a reports folder. Only the recent runs and those that decide a comparison are loaded, however old the folder is.
import { existsSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { UsageError } from '../util/errors.ts';
import { readBaselinesOrEmpty } from './baseline-file.ts';
import { type HistoryCache, readHistoryCache, writeHistoryCache } from './history-cache.ts';
import { readReferenceRuns } from './reference-runs.ts';
import { readResult } from './stored-result.ts';
import { decisiveRuns } from './trend/decisive-runs.ts';
import { type ListedRun, type RunHistory, toListedRun } from './trend/listed-run.ts';
import { sortRunsByStartTime, toTrendRun, type TrendRun } from './trend/measures.ts';
import { DEFAULT_EARLIER_RUNS } from './trend/trend.ts';

/** A run ID is the start time followed by random hex digits, so run IDs sort by time. */
export const RUN_ID_PATTERN = /^\d{8}-\d{6}-[0-9a-f]+$/;

/**
 * @param alsoWanted chooses older runs to load
 * @throws UsageError if the folder does not exist, or its reference-runs.json is damaged
 */
export function readRunHistory(
  reports: string,
  alsoWanted: (listed: readonly ListedRun[]) => readonly ListedRun[] = () => [],
): RunHistory {
  if (!existsSync(reports)) {
    throw new UsageError(`reports folder ${reports} does not exist`, {
      hint: 'record a run with holdfast run, or choose another folder with --reports',
    });
  }
  const folders = readdirSync(reports)
    .filter((name) => RUN_ID_PATTERN.test(name))
    .sort();
  const references = readReferenceRuns(reports);
  const { results, runs } = updateCache(reports, folders, references);
  const entries = folders.map((folder) => ({ folder, run: results[folder]?.run }));
  const listed = listedRunsOf(results);
  const loaded = new Map([...references, ...runs].map((run) => [run.id, run]));
  const lacking = new Set([...recentRuns(listed), ...alsoWanted(listed)].filter(({ id }) => !loaded.has(id)));
  for (const { folder } of entries.filter(({ run }) => typeof run === 'object' && lacking.has(run))) {
    const result = readResult(resultPath(reports, folder));
    if (!('missing' in result)) loaded.set(result.run.id, toTrendRun(result));
  }
  return {
    listed,
    runs: sortRunsByStartTime([...loaded.values()]),
    unreadable: entries.flatMap(({ folder, run = `${resultPath(reports, folder)} does not exist` }) =>
      typeof run === 'string' ? `${folder}: ${run}` : [],
    ),
    isNewestDamaged: typeof entries.findLast(({ run }) => run !== undefined)?.run === 'string',
  };
}

/** Returns the newest runs of each kind that is still being run, each with as many earlier runs as are given. */
export function recentRuns(listed: readonly ListedRun[], earlier = DEFAULT_EARLIER_RUNS): ListedRun[] {
  const kinds = new Set(listed.slice(-earlier - 1).map(({ kind }) => kind));
  return [...kinds].flatMap((kind) => listed.filter((run) => run.kind === kind).slice(-earlier - 1));
}

const resultPath = (reports: string, folder: string): string => join(reports, folder, 'result.json');

function listedRunsOf(results: HistoryCache['results']): ListedRun[] {
  return Object.values(results).flatMap(({ run }) => (typeof run === 'string' ? [] : run));
}

function updateCache(
  reports: string,
  folders: readonly string[],
  references: readonly TrendRun[],
): HistoryCache {
  const stamps = new Map(
    folders.flatMap((folder) => {
      const file = statSync(resultPath(reports, folder), { throwIfNoEntry: false });
      return file ? [[folder, `${file.size} ${file.mtimeMs}`] as const] : [];
    }),
  );
  const cache = readHistoryCache(reports);
  const changed = [...stamps.keys()].filter((folder) => cache.results[folder]?.stamp !== stamps.get(folder));
  const referenceIds = new Set(references.map(({ id }) => id));
  const lost = cache.runs.map(({ id }) => id).filter((id) => !stamps.has(id) && !referenceIds.has(id));
  if (changed.length + lost.length === 0 && stamps.size === Object.keys(cache.results).length) return cache;
  // A run that was left out can become decisive only through a change of the runs around it.
  const kept = new Set(cache.runs.map(({ id }) => id));
  const lastLeftOut = listedRunsOf(cache.results).findLast(({ id }) => stamps.has(id) && !kept.has(id));
  const isOutdated = [...changed, ...lost].some((id) => id <= (lastLeftOut?.id ?? ''));

  const runs = new Map(references.map((run) => [run.id, run]));
  for (const run of cache.runs) if (stamps.has(run.id) && !changed.includes(run.id)) runs.set(run.id, run);
  const results: HistoryCache['results'] = {};
  for (const [folder, stamp] of stamps) {
    const known = cache.results[folder];
    if (known?.stamp === stamp && (!isOutdated || kept.has(folder))) results[folder] = known;
    else {
      const result = readResult(resultPath(reports, folder));
      results[folder] = { stamp, run: 'missing' in result ? result.missing : toListedRun(result) };
      if (!('missing' in result)) runs.set(result.run.id, toTrendRun(result));
    }
  }
  const [listed, all] = [listedRunsOf(results), sortRunsByStartTime([...runs.values()])];
  const decisive = decisiveRuns(all, readBaselinesOrEmpty(listed.at(-1)));
  // A result that was judged again replaces its stored reference, even if it is no longer decisive.
  const needed = new Set([...recentRuns(listed), ...decisive, ...references].map(({ id }) => id));
  const updated = { results, runs: all.filter(({ id }) => needed.has(id)) };
  if (listed.length > 1) writeHistoryCache(reports, updated);
  return updated;
}
