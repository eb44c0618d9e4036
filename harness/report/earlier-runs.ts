// Finds what a run is compared with: the earlier runs with the same topology, release and provider, and the accepted baseline.
import { closeSync, existsSync, openSync, readdirSync, readSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { RunStarted } from '../record/events.ts';
import { parseEvent } from '../record/journal.ts';
import { baselinesForReports } from './baseline-file.ts';
import { readResult, RUN_ID } from './history.ts';
import { withReferenceRuns } from './reference-runs.ts';
import type { RunReport } from './report.ts';
import { kindOf, type Night, nightOf } from './trend/measures.ts';

/** This many bytes are enough to hold the first event of a journal. */
const FIRST_LINE_MAX = 256 * 1024;

export type References = Pick<RunReport, 'earlier' | 'baseline'>;

/** @param folder the directory of the run, whose parent directory holds the earlier runs */
export function referencesOf(folder: string, report: RunReport): References {
  return { earlier: earlierRuns(folder, report), baseline: baselinesForReports()[kindOf(report.result.run)] };
}

/** Returns the comparable earlier runs, newest first, or undefined if there are none or they cannot be read. */
function earlierRuns(folder: string, report: RunReport): readonly Night[] | undefined {
  try {
    return comparableRuns(folder, report);
  } catch {
    // Old run folders may contain anything, and the report is still useful without a comparison.
    return undefined;
  }
}

function comparableRuns(folder: string, { result, topology }: RunReport): readonly Night[] | undefined {
  const { id, profile, provider } = result.run;
  const kind = kindOf({ topology: topology.name, profile, provider });
  const all = dirname(folder);
  const ids = readdirSync(all).filter((name) => RUN_ID.test(name) && name < id);
  const nights: Night[] = [];
  for (const earlier of ids) {
    // Filter by the first line of the journal, which is faster to read than result.json. The journal may be missing, because CI keeps only
    // the results.
    const run = runIn(join(all, earlier, 'journal.jsonl'));
    if (run && kindOf({ ...run, topology: run.topology.name }) !== kind) continue;
    const found = readResult(join(all, earlier, 'result.json'));
    if (!('missing' in found)) nights.push(nightOf(found));
  }
  const alike = withReferenceRuns(all, nights).filter((night) => night.id < id && kindOf(night) === kind);
  return alike.length === 0 ? undefined : alike.reverse();
}

function runIn(journal: string): RunStarted | undefined {
  if (!existsSync(journal)) return undefined;
  const file = openSync(journal, 'r');
  try {
    const start = Buffer.alloc(FIRST_LINE_MAX);
    const [line = ''] = start.toString('utf8', 0, readSync(file, start)).split('\n', 1);
    const event = parseEvent(line);
    return event?.type === 'run.started' ? event : undefined;
  } finally {
    closeSync(file);
  }
}
