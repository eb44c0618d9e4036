// holdfast watch: measures what the clients of a cluster see while the user or another tool changes the cluster.
import type { Command } from 'commander';
import { exitCodeOf } from '../../judge/result/result.ts';
import { kubeconfigOfLab } from '../../run/labs/named-lab.ts';
import { WATCH_OPTIONS } from '../../run/options/options.ts';
import { loadSettings } from '../../run/options/settings-file.ts';
import { runWatch } from '../../run/watch.ts';
import { runInterruptibly } from '../../util/processes/interruptible.ts';
import { TerminalProgress } from '../../util/terminal-progress.ts';
import { addFlags, jsonFlag, requestFromFlags, CLUSTER_FLAG } from '../flags/options.ts';
import { sendNotifications } from '../notify.ts';
import { printRunOutcome } from '../terminal/outcome.ts';
import type { ProgressFlags } from '../terminal/outputs.ts';
import { terminalProgressHooks } from '../terminal/terminal-view.ts';

interface WatchFlags extends ProgressFlags {
  readonly settings?: string;
  readonly cluster?: string;
}

const WATCH_HELP = `
Needs nothing but a kubeconfig that works with kubectl, and changes nothing on the cluster, except with --writes and --from-nodes.
A limit on api-access or api-write adds writes as dry runs, which store nothing, but need the right to create ConfigMaps.

Exit code: that of your command, if it fails. Otherwise 0; 1 if a limit is broken or data was lost; 2 if a limit could not be
judged, or after an unexpected error; 3 if the command line or a file is wrong; 4 if this machine or the cluster lacks a requirement.

Examples:
  holdfast watch                                     measure the cluster of the current context until Ctrl-C
  holdfast watch --for 60h --interval 2s             measure quietly over a weekend
  holdfast watch -- ./upgrade.sh                     measure while a command runs
  holdfast watch --limit "api-access outage 5s" --context prod -- terraform apply
  holdfast watch --probe shop=https://shop.example.com/health --limit "shop availability 99.9%" -- ./upgrade.sh`;

export function defineCommand(command: Command): void {
  addFlags(command, WATCH_OPTIONS)
    .argument('[command...]', 'command to run meanwhile, after --')
    .option(CLUSTER_FLAG, 'watch the lab with this name or run ID, instead of a context')
    .option('--verbose', 'print every event and check at the end')
    .addOption(jsonFlag('print result.json to stdout, and the output of the command to stderr'))
    .addHelpText('after', WATCH_HELP)
    .action(watchCluster);
}

async function watchCluster(during: readonly string[], flags: WatchFlags): Promise<void> {
  const { output, cluster: lab } = flags;
  const settings = loadSettings(flags.settings);
  // Use plain output if a command runs, because the live view would overwrite what the command prints.
  const progress = new TerminalProgress({ ...flags, plain: during.length > 0 || output !== undefined });
  // Through the variable, the user's command reaches the same lab.
  const kubeconfig =
    lab === undefined ? undefined : await kubeconfigOfLab(lab, (text) => progress.note(text));
  if (kubeconfig !== undefined) process.env['KUBECONFIG'] = kubeconfig;
  const request = {
    ...requestFromFlags(WATCH_OPTIONS, flags),
    ...(kubeconfig !== undefined && { kubeconfig }),
    // The command line as it was typed has the arguments of the user's command.
    ...(during.length > 0 && { during, command: undefined, toStderr: output !== undefined }),
  };
  const outcome = await runInterruptibly(
    progress,
    (signal) => runWatch(request, terminalProgressHooks(progress, signal)),
    'ending the measurement',
  );
  printRunOutcome(outcome.folder, outcome.report, flags);
  for (const text of await sendNotifications(settings.notify, outcome.report)) progress.note(text);
  if (outcome.failure) throw outcome.failure;
  const { exitCode = 0, result } = outcome;
  if (exitCode !== 0) progress.note(`${during[0] ?? ''} failed with exit code ${exitCode}`);
  const isDecided =
    result.scenarios.some(({ limits }) => limits) ||
    Boolean(request.limits?.length) ||
    result.verdict === 'fail' ||
    (result.run.interrupted ?? result.cleanupFailures) !== undefined;
  process.exitCode = exitCode || (isDecided ? exitCodeOf(result) : 0);
}
