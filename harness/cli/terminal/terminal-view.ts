// Returns the hooks that show the library's progress on stderr: phases as task lists, and scenarios as lines derived from the journal.
import { Narrator } from '../../report/narrator.ts';
import { narrated, type Caller } from '../../run/caller.ts';
import type { Progress } from '../../util/terminal-progress.ts';
import { LiveLanes } from './live-lanes.ts';

export function shownBy(progress: Progress, signal?: AbortSignal): Caller {
  const note = (text: string): void => progress.note(text);
  return {
    note,
    ...(signal && { signal }),
    phase: (title, work) => progress.phase(title, work),
    scenario: (journal, clock, work) => {
      const narrator = new Narrator(progress.isBrief);
      const lanes = new LiveLanes(narrator.live);
      const render = (columns: number): string[] => lanes.render(clock.now(), columns);
      const see = lanes.see.bind(lanes);
      return progress.withLiveLines(render, () => narrated(journal, { note, narrator, see }, work));
    },
  };
}
