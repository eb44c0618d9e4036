// Starts a command of holdfast, and returns while its fault is in force.
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import type { JournalEvent } from '../../../harness/record/events.ts';
import { followJournal } from '../../../harness/record/journal.ts';
import { waitFor } from '../../../harness/util/wait.ts';
import type { Started } from '../holdfast-command.ts';

/** More than a run waits for steady state. */
const EVENT_TIMEOUT_MS = 240_000;

export async function eventIn(journal: string, type: JournalEvent['type']): Promise<void> {
  for await (const event of followJournal(journal, { signal: AbortSignal.timeout(EVENT_TIMEOUT_MS) })) {
    if (event.type === type) return;
  }
  throw new Error(`${journal} has no event ${type}`);
}

/** @param reports the folder to which the command writes */
export async function untilFault(
  reports: string,
  start: () => Started,
): Promise<Started & { readonly journal: string }> {
  const known = readdirSync(reports);
  const started = start();
  const folder = await waitFor('a new run folder', { timeoutMs: 30_000 }, () => {
    const found = readdirSync(reports).find((name) => /^\d/.test(name) && !known.includes(name));
    return Promise.resolve(found === undefined ? { missing: 'none yet' } : { done: found });
  });
  const journal = join(reports, folder, 'journal.jsonl');
  await eventIn(journal, 'fault.evidence');
  return { ...started, journal };
}
