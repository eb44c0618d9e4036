// How a caller follows the work of the library, and ends it early.
import { setTimeout as sleep } from 'node:timers/promises';
import type { JournalEvent } from '../record/events.ts';
import { followJournal, sizeOf } from '../record/journal.ts';
import { Narrator } from '../report/narrator.ts';
import type { RunClock } from '../util/clock.ts';
import { type Phase, phaseInLines, silentProgress } from '../util/progress.ts';

/** Time for the last lines of the journal. */
const LAST_LINES_MS = 150;

/** Everything is optional. */
export interface Caller {
  /** Receives each line of progress, such as `console.error`. */
  readonly note?: (text: string) => void;
  /** Ends the work early: faults are healed and new clusters removed first. */
  readonly signal?: AbortSignal;
  /** Shows a part of the work and its tasks. Default: as lines. */
  readonly phase?: Phase;
  /** Shows a scenario while it runs, from its journal. Default: as lines. */
  readonly scenario?: <T>(journal: string, clock: RunClock, work: () => Promise<T>) => Promise<T>;
}

export function withDefaults({ note, signal, phase, scenario }: Caller): Required<Caller> {
  const inLines = (text: string): void => note?.(text);
  return {
    note: inLines,
    signal: signal ?? new AbortController().signal,
    phase: phase ?? (note ? phaseInLines(note) : (_title, work) => work(silentProgress)),
    scenario:
      scenario ??
      (note ? (journal, _clock, work) => narrated(journal, { note }, work) : (_, __, work) => work()),
  };
}

interface Narration {
  readonly note: (text: string) => void;
  readonly narrator?: Narrator;
  /** Called with each event, after the narrator. */
  readonly see?: (event: JournalEvent) => void;
}

/** Reports what the journal gains during the work. */
export async function narrated<T>(
  journal: string,
  { note, narrator = new Narrator(), see }: Narration,
  work: () => Promise<T>,
): Promise<T> {
  const following = new AbortController();
  const narrate = async (fromByte: number): Promise<void> => {
    for await (const event of followJournal(journal, { signal: following.signal, fromByte })) {
      const line = narrator.tell(event);
      see?.(event);
      if (line !== undefined) note(`  ${line}`);
    }
  };
  const narration = narrate(sizeOf(journal));
  try {
    return await work();
  } finally {
    await sleep(LAST_LINES_MS);
    following.abort();
    await narration;
  }
}
