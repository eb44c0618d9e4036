// Adds a note to the timeline of the run that is measuring, such as "draining cp-1".
import { existsSync, readlinkSync } from 'node:fs';
import { basename, join } from 'node:path';
import { JournalReader, openJournal, readEvents, requireRunStarted, sizeOf } from '../record/journal.ts';
import { runClock } from '../util/clock.ts';

/** The last events of a journal. */
const TAIL_BYTES = 64 * 1024;
/** The monotonic clock may stand still while the machine sleeps. Smaller differences are corrections of the wall clock. */
const SLEEP_MS = 3_000;

/** @param reports output directory of the run. @returns the ID of the run; undefined if none is measuring */
export function addNote(text: string, reports: string): string | undefined {
  const latest = join(reports, 'latest');
  const path = join(latest, 'journal.jsonl');
  const isOver = (): boolean =>
    readEvents(path, Math.max(0, sizeOf(path) - TAIL_BYTES)).some(({ type }) => type === 'run.finished');
  if (!existsSync(path) || isOver()) return undefined;
  const [first] = new JournalReader(path).read();
  const { clock } = requireRunStarted(first, path);
  const awakeMs = runClock(clock).now();
  const wallMs = Date.now() - clock.epochMs;
  const journal = openJournal(path);
  const atMs = wallMs - awakeMs > SLEEP_MS ? wallMs : awakeMs;
  journal.append({ type: 'note', atMs, text, by: 'user' });
  journal.close();
  return basename(readlinkSync(latest));
}
