// Adds a user's note, such as "draining cp-1", to the timeline of the run that is in progress.
import { existsSync, readlinkSync } from 'node:fs';
import { basename, join } from 'node:path';
import {
  JournalReader,
  openJournal,
  readEvents,
  requireRunStarted,
  fileSizeBytes,
} from '../record/journal.ts';
import { createRunClock } from '../util/clock.ts';

/** How much of the end of the journal is read to find out whether the run has finished. */
const JOURNAL_TAIL_BYTES = 64 * 1024;
/**
 * If the wall clock is further ahead of the monotonic clock than this, the machine was suspended. Smaller differences are clock
 * corrections.
 */
const SUSPEND_THRESHOLD_MS = 3_000;

/**
 * @param reports the output directory of the run
 * @returns the ID of the run, or undefined if no run is in progress
 */
export function addNoteToCurrentRun(text: string, reports: string): string | undefined {
  const latest = join(reports, 'latest');
  const path = join(latest, 'journal.jsonl');
  const isOver = (): boolean =>
    readEvents(path, Math.max(0, fileSizeBytes(path) - JOURNAL_TAIL_BYTES)).some(
      ({ type }) => type === 'run.finished',
    );
  if (!existsSync(path) || isOver()) return undefined;
  const [first] = new JournalReader(path).read();
  const { clock } = requireRunStarted(first, path);
  const awakeMs = createRunClock(clock).now();
  const wallMs = Date.now() - clock.epochMs;
  const journal = openJournal(path);
  const atMs = wallMs - awakeMs > SUSPEND_THRESHOLD_MS ? wallMs : awakeMs;
  journal.append({ type: 'note', atMs, text, by: 'user' });
  journal.close();
  return basename(readlinkSync(latest));
}
