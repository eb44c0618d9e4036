// holdfast note: marks a moment in the timeline of a running measurement.
import type { Command } from 'commander';
import { addNote } from '../../run/note.ts';
import { noteUnless } from '../terminal/outputs.ts';

interface NoteFlags {
  readonly reports: string;
  readonly quiet?: boolean;
}

const HELP = `
The report shows the note among the events, and beside the next outages. Commands that holdfast watch started find the right directory by
themselves. Without a run that is measuring, it does nothing, so a script with notes also runs alone.

Examples:
  holdfast note "draining cp-1"
  holdfast note "switching the load balancer" --reports /srv/reports`;

export function defineCommand(command: Command): void {
  command
    .argument('<text>', 'what happens now')
    .option('--reports <dir>', 'output directory of the run', 'reports')
    .addHelpText('after', HELP)
    .action((text: string, { reports, quiet }: NoteFlags) => {
      const run = addNote(text, reports);
      noteUnless(quiet)(
        run === undefined ? `not noted: no run is measuring in ${reports}` : `noted in run ${run}`,
      );
    });
}
