// holdfast merge-reports: merges the shards of a run into one report.
import { join } from 'node:path';
import type { Command } from 'commander';
import { exitCodeOf } from '../../judge/result/result.ts';
import { readRunStartedEvent } from '../../report/earlier-runs.ts';
import { verdictChangesSinceShard } from '../../report/former-result.ts';
import { loadSettings } from '../../run/options/settings-file.ts';
import { mergeShards, findRunFolders } from '../../run/shards/merge.ts';
import { TerminalProgress } from '../../util/terminal-progress.ts';
import { jsonFlag, settingsFlag } from '../flags/options.ts';
import { sendNotifications } from '../notify.ts';
import { printRunOutcome } from '../terminal/outcome.ts';
import { createNotePrinter, type ProgressFlags } from '../terminal/outputs.ts';

const MERGE_REPORTS_HELP = `
Finds the runs of the shards in these folders, at any depth. If a shard is missing or was killed, the merged run is incomplete and
does not pass.

Exit code: 0 pass, 1 fail, 2 inconclusive or invalid, or cleanup failed.

Examples:
  holdfast merge-reports shards                             all shards in this folder
  holdfast merge-reports shards --reports nights            add the merged run to others, for holdfast trend
  holdfast merge-reports a/latest b/latest --json`;

interface MergeFlags extends ProgressFlags {
  readonly reports: string;
  readonly settings?: string;
}

export function defineCommand(command: Command): void {
  command
    .argument('<folder...>', 'run folders of the shards, or folders that contain them')
    .option('--reports <dir>', 'output directory for the merged run', 'reports')
    .addOption(settingsFlag('notifications'))
    .addOption(jsonFlag('print result.json to stdout'))
    .addHelpText('after', MERGE_REPORTS_HELP)
    .action(async (folders: readonly string[], flags: MergeFlags) => {
      // List the shards before merging, because the merged run may be written into one of these folders.
      const shards = new Set(folders.flatMap(findRunFolders));
      const [first = ''] = shards;
      const { notify } = loadSettings(
        flags.settings,
        readRunStartedEvent(join(first, 'journal.jsonl'))?.topologyFile,
      );
      const { folder, report, failure } = await mergeShards({ folders, reports: flags.reports });
      for (const shard of shards)
        verdictChangesSinceShard(shard, report.result).forEach(createNotePrinter(false));
      printRunOutcome(folder, report, flags);
      const progress = new TerminalProgress(flags);
      for (const text of await sendNotifications(notify, report)) progress.note(text);
      if (failure) throw failure;
      process.exitCode = exitCodeOf(report.result);
    });
}
