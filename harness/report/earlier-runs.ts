// Finds what a run is compared with: the earlier runs with the same topology, release and provider, and the accepted baseline.
import { closeSync, existsSync, openSync, readdirSync, readSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { RunStarted } from '../record/events.ts';
import { parseEvent } from '../record/journal.ts';
import { readBaselinesOrEmpty } from './baseline-file.ts';
import { readResult, RUN_ID_PATTERN } from './history.ts';
import { withReferenceRuns } from './reference-runs.ts';
import type { RunReport } from './report.ts';
import { findChangedFiles } from './trend/changed-files.ts';
import { comparableRunKey, type TrendRun, toTrendRun } from './trend/measures.ts';

/** This many bytes are enough to hold the first event of a journal. */
const MAX_FIRST_EVENT_BYTES = 256 * 1024;

export type ComparisonReferences = Pick<RunReport, 'earlier' | 'baseline' | 'changedFiles'>;

/** @param folder the directory of the run, whose parent directory holds the earlier runs */
export function readComparisonReferences(folder: string, { result }: RunReport): ComparisonReferences {
  const { run, userFiles } = result;
  const kind = comparableRunKey(run);
  // The user's files can choose the release of Kubernetes, so the last good run may have had another release.
  const runs = tryReadEarlierRuns(dirname(folder), run.id, (other) =>
    userFiles ? other.topology === run.topology : comparableRunKey(other) === kind,
  );
  const earlier = runs.filter((other) => comparableRunKey(other) === kind).reverse();
  const baselines = readBaselinesOrEmpty(run);
  const changedFiles = findChangedFiles(
    { topology: run.topology, files: userFiles?.digests },
    runs,
    baselines,
  );
  return {
    earlier: earlier.length === 0 ? undefined : earlier,
    baseline: baselines[kind],
    ...(changedFiles && { changedFiles }),
  };
}

type RunFilter = (run: Parameters<typeof comparableRunKey>[0]) => boolean;

/** Returns the wanted runs before the given one, oldest first. */
function tryReadEarlierRuns(reports: string, id: string, isWanted: RunFilter): readonly TrendRun[] {
  try {
    return readEarlierRuns(reports, id, isWanted);
  } catch {
    // Old run folders may contain anything, and the report is still useful without a comparison.
    return [];
  }
}

function readEarlierRuns(reports: string, id: string, isWanted: RunFilter): readonly TrendRun[] {
  const ids = readdirSync(reports).filter((name) => RUN_ID_PATTERN.test(name) && name < id);
  const runs: TrendRun[] = [];
  for (const earlier of ids) {
    // Filter by the first line of the journal, which is faster to read than result.json. The journal may be missing, because CI keeps only
    // the results.
    const run = readRunStartedEvent(join(reports, earlier, 'journal.jsonl'));
    if (run && !isWanted({ ...run, topology: run.topology.name })) continue;
    const found = readResult(join(reports, earlier, 'result.json'));
    if (!('missing' in found)) runs.push(toTrendRun(found));
  }
  return withReferenceRuns(reports, runs).filter((night) => night.id < id && isWanted(night));
}

export function readRunStartedEvent(journal: string): RunStarted | undefined {
  if (!existsSync(journal)) return undefined;
  const file = openSync(journal, 'r');
  try {
    const start = Buffer.alloc(MAX_FIRST_EVENT_BYTES);
    const [line = ''] = start.toString('utf8', 0, readSync(file, start)).split('\n', 1);
    const event = parseEvent(line);
    return event?.type === 'run.started' ? event : undefined;
  } finally {
    closeSync(file);
  }
}
