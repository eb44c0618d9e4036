// Returns the hooks that show the library's progress on stderr: phases as task lists, and scenarios as lines derived from the journal.
import { ProgressLineFormatter } from '../../report/narrator.ts';
import { withJournalNarration, type CallerHooks } from '../../run/caller.ts';
import type { TerminalProgress } from '../../util/terminal-progress.ts';
import { TerminalLiveView } from './live-lanes.ts';

export function terminalProgressHooks(progress: TerminalProgress, signal?: AbortSignal): CallerHooks {
  const note = (text: string): void => progress.note(text);
  return {
    note,
    ...(signal && { signal }),
    phase: (title, work) => progress.phase(title, work),
    scenario: (journal, clock, work) => {
      const narrator = new ProgressLineFormatter(progress.isBrief);
      const lanes = new TerminalLiveView(narrator.live);
      const render = (columns: number): string[] => lanes.render(clock.now(), columns);
      const see = lanes.see.bind(lanes);
      return progress.withLiveLines(render, () =>
        withJournalNarration(journal, { note, narrator, see }, work),
      );
    },
  };
}
