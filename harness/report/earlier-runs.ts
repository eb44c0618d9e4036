// Finds what a run is compared with: the earlier runs with the same topology, release and provider, and the accepted baseline.
import { closeSync, existsSync, openSync, readSync } from 'node:fs';
import { dirname } from 'node:path';
import type { RunStarted } from '../record/events.ts';
import { parseEvent } from '../record/journal.ts';
import { readBaselinesOrEmpty } from './baseline-file.ts';
import { readRunHistory } from './history.ts';
import type { RunReport } from './report.ts';
import { findChangedFiles } from './trend/changed-files.ts';
import { comparableRunKey, type TrendRun } from './trend/measures.ts';
import { DEFAULT_EARLIER_RUNS } from './trend/trend.ts';

/** This many bytes are enough to hold the first event of a journal. */
const MAX_FIRST_EVENT_BYTES = 256 * 1024;

export type ComparisonReferences = Pick<RunReport, 'earlier' | 'baseline' | 'changedFiles'>;

/** @param folder the directory of the run, whose parent directory holds the earlier runs */
export function readComparisonReferences(folder: string, { result }: RunReport): ComparisonReferences {
  const { run, userFiles } = result;
  const kind = comparableRunKey(run);
  const runs = readEarlierRuns(dirname(folder), run.id, kind);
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

/** Returns the runs before the given one, oldest first. They are of every kind, because the last good run may have had another release. */
function readEarlierRuns(reports: string, id: string, kind: string): readonly TrendRun[] {
  try {
    const { runs } = readRunHistory(reports, (listed) =>
      listed.filter((other) => other.id < id && other.kind === kind).slice(-DEFAULT_EARLIER_RUNS),
    );
    return runs.filter((other) => other.id < id);
  } catch {
    // Old run folders may contain anything, and the report is still useful without a comparison.
    return [];
  }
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
