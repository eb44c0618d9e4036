// The hooks through which a caller of the library receives progress, and can cancel the work.
import { setTimeout as sleep } from 'node:timers/promises';
import type { JournalEvent } from '../record/events.ts';
import { followJournal, fileSizeBytes } from '../record/journal.ts';
import { ProgressLineFormatter } from '../report/narrator.ts';
import type { RunClock } from '../util/clock.ts';
import { type PhaseRunner, plainTextPhaseRunner, silentProgress } from '../util/progress.ts';

/** After the work has ended, the journal is followed for this long, so that its last events are still reported. */
const JOURNAL_DRAIN_MS = 150;

/** Callbacks for progress, and a signal for cancellation. All of them are optional. */
export interface CallerHooks {
  /** Receives each line of progress. For example, pass `console.error`. */
  readonly note?: (text: string) => void;
  /** Cancels the work. holdfast still heals its faults and removes new clusters before it returns. */
  readonly signal?: AbortSignal;
  /** Displays one phase of the work and its tasks. By default, the progress is passed to `note` as lines of text. */
  readonly phase?: PhaseRunner;
  /** Displays a running scenario by following its journal. By default, the events are passed to `note` as lines of text. */
  readonly scenario?: <T>(journal: string, clock: RunClock, work: () => Promise<T>) => Promise<T>;
}

export function withDefaultHooks({ note, signal, phase, scenario }: CallerHooks): Required<CallerHooks> {
  const inLines = (text: string): void => note?.(text);
  return {
    note: inLines,
    signal: signal ?? new AbortController().signal,
    phase: phase ?? (note ? plainTextPhaseRunner(note) : (_title, work) => work(silentProgress)),
    scenario:
      scenario ??
      (note
        ? (journal, _clock, work) => withJournalNarration(journal, { note }, work)
        : (_, __, work) => work()),
  };
}

interface NarrationOptions {
  readonly note: (text: string) => void;
  readonly narrator?: ProgressLineFormatter;
  /** Called with each journal event, after the narrator has processed the event. */
  readonly see?: (event: JournalEvent) => void;
}

/** Runs `work`, and meanwhile passes a line of text to `note` for the new events in the journal. */
export async function withJournalNarration<T>(
  journal: string,
  { note, narrator = new ProgressLineFormatter(), see }: NarrationOptions,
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
  const narration = narrate(fileSizeBytes(journal));
  try {
    return await work();
  } finally {
    await sleep(JOURNAL_DRAIN_MS);
    following.abort();
    await narration;
  }
}
