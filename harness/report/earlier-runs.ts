// Finds what a run is compared with: the earlier runs with the same topology, release and provider, and the accepted baseline.
import { closeSync, existsSync, openSync, readdirSync, readSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { RunStarted } from '../record/events.ts';
import { parseEvent } from '../record/journal.ts';
import { readBaselinesOrEmpty } from './baseline-file.ts';
import { readResult, RUN_ID_PATTERN } from './history.ts';
import { withReferenceRuns } from './reference-runs.ts';
import type { RunReport } from './report.ts';
import { comparableRunKey, type TrendRun, toTrendRun } from './trend/measures.ts';

/** This many bytes are enough to hold the first event of a journal. */
const MAX_FIRST_EVENT_BYTES = 256 * 1024;

export type ComparisonReferences = Pick<RunReport, 'earlier' | 'baseline'>;

/** @param folder the directory of the run, whose parent directory holds the earlier runs */
export function readComparisonReferences(folder: string, report: RunReport): ComparisonReferences {
  return {
    earlier: tryReadComparableRuns(folder, report),
    baseline: readBaselinesOrEmpty()[comparableRunKey(report.result.run)],
  };
}

/** Returns the comparable earlier runs, newest first, or undefined if there are none or they cannot be read. */
function tryReadComparableRuns(folder: string, report: RunReport): readonly TrendRun[] | undefined {
  try {
    return readComparableRuns(folder, report);
  } catch {
    // Old run folders may contain anything, and the report is still useful without a comparison.
    return undefined;
  }
}

function readComparableRuns(
  folder: string,
  { result, topology }: RunReport,
): readonly TrendRun[] | undefined {
  const { id, profile, provider } = result.run;
  const kind = comparableRunKey({ topology: topology.name, profile, provider });
  const all = dirname(folder);
  const ids = readdirSync(all).filter((name) => RUN_ID_PATTERN.test(name) && name < id);
  const runs: TrendRun[] = [];
  for (const earlier of ids) {
    // Filter by the first line of the journal, which is faster to read than result.json. The journal may be missing, because CI keeps only
    // the results.
    const run = readRunStartedEvent(join(all, earlier, 'journal.jsonl'));
    if (run && comparableRunKey({ ...run, topology: run.topology.name }) !== kind) continue;
    const found = readResult(join(all, earlier, 'result.json'));
    if (!('missing' in found)) runs.push(toTrendRun(found));
  }
  const alike = withReferenceRuns(all, runs).filter(
    (night) => night.id < id && comparableRunKey(night) === kind,
  );
  return alike.length === 0 ? undefined : alike.reverse();
}

function readRunStartedEvent(journal: string): RunStarted | undefined {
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
