// holdfast note: marks a moment in the timeline of a running measurement.
import type { Command } from 'commander';
import { addNoteToCurrentRun } from '../../run/note.ts';
import { createNotePrinter } from '../terminal/outputs.ts';

interface NoteFlags {
  readonly reports: string;
  readonly quiet?: boolean;
}

const NOTE_HELP = `
The report shows the note among the events, and beside the next outages. A command started by holdfast watch does not need --reports.
If no measurement is running, holdfast note does nothing, so a script that calls it also works on its own.

Examples:
  holdfast note "draining cp-1"
  holdfast note "switching the load balancer" --reports /srv/reports`;

export function defineCommand(command: Command): void {
  command
    .argument('<text>', 'text of the note, such as "draining cp-1"')
    .option('--reports <dir>', 'output directory of the run', 'reports')
    .addHelpText('after', NOTE_HELP)
    .action((text: string, { reports, quiet }: NoteFlags) => {
      const run = addNoteToCurrentRun(text, reports);
      createNotePrinter(quiet)(
        run === undefined ? `not noted: no run is measuring in ${reports}` : `noted in run ${run}`,
      );
    });
}
