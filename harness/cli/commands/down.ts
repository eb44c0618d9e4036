// holdfast down: removes labs. Labs are found by their label, so the labs of crashed runs are removed too.
import type { Command } from 'commander';
import { destroyTestbeds } from '../../run/testbeds/destroy.ts';
import { TerminalProgress } from '../../util/terminal-progress.ts';
import { CLUSTER_FLAG, jsonFlag } from '../flags/options.ts';
import { printResult, type ProgressFlags } from '../terminal/outputs.ts';
import { terminalProgressHooks } from '../terminal/terminal-view.ts';

const DOWN_HELP = `
Without a flag, holdfast removes the labs of this project and those of dead runs, and lists the others.
Attached clusters keep running: holdfast heals them and unregisters them.

Examples:
  holdfast down
  holdfast down --cluster 20261123-064501-9f3a`;

interface DownFlags extends ProgressFlags {
  readonly cluster?: string;
  readonly force?: true;
  readonly all?: true;
}

export function defineCommand(command: Command): void {
  command
    .option(CLUSTER_FLAG, 'remove only the cluster with this name or run ID')
    .option('--all', 'remove the clusters of all projects')
    .option('--force', 'remove the cluster even if another holdfast process is using it')
    .addOption(jsonFlag('print JSON: {"removed": […]}'))
    .addHelpText('after', DOWN_HELP)
    .action(async (flags: DownFlags) => {
      const { cluster, force, all, output } = flags;
      const removed = await destroyTestbeds(
        { cluster, force, all },
        terminalProgressHooks(new TerminalProgress(flags)),
      );
      const nothing = cluster === undefined ? 'nothing to remove' : `no cluster named ${cluster}`;
      printResult(output, { removed }, removed.map((name) => `removed ${name}`).join('\n') || nothing);
    });
}
