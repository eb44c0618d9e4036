// holdfast run: runs scenarios on a cluster and reports the results.
import type { Command } from 'commander';
import { DEFAULT_SUITE, SHORT_JOB, SUITES } from '../../../scenarios/suites.ts';
import { planChange } from '../../advise/change-plan.ts';
import { preview } from '../../advise/preview.ts';
import { tryChange } from '../../advise/try-change.ts';
import { defaultTopology } from '../../config/project.ts';
import { pasteableCommand } from '../../hosts/host.ts';
import { exitCodeOf, type RunResultFile } from '../../judge/result/result.ts';
import { openFindingsOf } from '../../judge/verdict/user-files/user-files.ts';
import { proposeEntries } from '../../judge/verdict/violations/proposed-entries.ts';
import { CHANGE_OPTIONS, DEFAULT_REPORTS_FOLDER } from '../../run/options/options.ts';
import { loadSettings, type ProjectSettings } from '../../run/options/settings-file.ts';
import { runScenarios } from '../../run/run.ts';
import { registerExistingCluster } from '../../run/testbeds/attach.ts';
import { isAttached } from '../../run/testbeds/find.ts';
import { scenariosOfSuite } from '../../scenario/files.ts';
import { UsageError } from '../../util/errors.ts';
import { runInterruptibly } from '../../util/processes/interruptible.ts';
import { unknownNameError } from '../../util/suggest.ts';
import { TerminalProgress } from '../../util/terminal-progress.ts';
import { addFlags, jsonFlag, requestFromFlags } from '../flags/options.ts';
import { sendNotifications } from '../notify.ts';
import { printRunOutcome } from '../terminal/outcome.ts';
import { printResult, type ProgressFlags } from '../terminal/outputs.ts';
import { terminalProgressHooks } from '../terminal/terminal-view.ts';
import { renderChangePlan } from '../views/change-plan.ts';
import { printPreview } from '../views/dry-run.ts';

interface RunFlags extends ProgressFlags {
  readonly reports: string;
  readonly suite?: string;
  readonly settings?: string;
  readonly dryRun?: true;
}

const RUN_HELP = `
Without --cluster, it uses the lab of \`holdfast up\`, or builds one from the project's lab.yaml and removes it.
Exit code: 0 pass, 1 fail, 2 inconclusive or invalid, or cleanup failed.

Examples:
  holdfast run
  holdfast run any-endpoint --limit "api-access outage 5s"
  holdfast run without-api --for 5m --probe db=tcp://db.example.com:5432
  holdfast run ./chaos/*.scenario.yaml
  holdfast run all --cluster prod --dry-run
  holdfast run --cluster prod --yes-break prod`;

export function defineCommand(command: Command): void {
  addFlags(command, CHANGE_OPTIONS)
    .argument('[scenario...]', 'scenarios or suites to run (see holdfast list), or files of your own')
    .option(
      '--suite <name>',
      `suite to run (default: ${SHORT_JOB} for your own lab, or else ${DEFAULT_SUITE})`,
    )
    .option('--dry-run', 'show what the run would do, without changing anything')
    .option('--verbose', 'print every event and check; with --dry-run, the commands for each host')
    .addOption(jsonFlag('print result.json to stdout'))
    .addHelpText('after', RUN_HELP)
    .action(runAction);
}

async function runAction(names: readonly string[], flags: RunFlags): Promise<void> {
  const { changes, ...options } = requestFromFlags(CHANGE_OPTIONS, flags);
  const settings = loadSettings(options.settings, options.topology ?? defaultTopology());
  const { cluster, shard } = options;
  const scenarios = selectedScenarioNames(names, flags.suite);
  const request = { ...options, scenarios };
  if (cluster !== undefined) await attachOnFirstUse(cluster, settings);
  const progress = new TerminalProgress({ ...flags, isBrief: !flags.verbose });
  if (changes && cluster !== undefined) {
    const plan = await planChange({ cluster, changes, scenarios }, (text) => progress.note(text));
    printResult(flags.output, plan, renderChangePlan(plan));
    return;
  }
  if (changes && flags.dryRun) {
    throw new UsageError('--change cannot be combined with --dry-run', {
      hint: 'holdfast predict --changes shows what a change would gain; without --change, --dry-run previews the scenarios',
    });
  }
  if (flags.dryRun) {
    const shown = await preview(request, terminalProgressHooks(progress));
    for (const text of shown.selection) progress.note(text);
    printPreview(shown, flags);
    return;
  }
  const outcome = await runInterruptibly(progress, (signal) => {
    const watching = terminalProgressHooks(progress, signal);
    return changes ? tryChange({ ...request, changes }, watching) : runScenarios(request, watching);
  });
  printRunOutcome(outcome.folder, outcome.report, flags);
  for (const text of offerToAccept(outcome.result, flags)) progress.note(text);
  // A shard sends no notification, because `holdfast merge-reports` sends one for the whole run.
  const notify = shard ? [] : loadSettings(outcome.result.run.settings).notify;
  for (const text of await sendNotifications(notify, outcome.report)) progress.note(text);
  if (outcome.failure) throw outcome.failure;
  process.exitCode = exitCodeOf(outcome.result);
}

/** Returns the notes for the user. */
function offerToAccept(
  { userFiles, run, scenarios }: RunResultFile,
  { reports, settings }: RunFlags,
): readonly string[] {
  if (openFindingsOf(userFiles).length + proposeEntries(scenarios).length === 0) return [];
  const words = [
    ...['holdfast', 'judge', run.id, '--accept'],
    ...(reports === DEFAULT_REPORTS_FOLDER ? [] : ['--reports', reports]),
    ...(settings === undefined ? [] : ['--settings', settings]),
  ];
  return [`to accept this: ${pasteableCommand(words)}`];
}

/** Attaches a cluster that holdfast.yaml defines, unless the cluster is already attached. */
async function attachOnFirstUse(name: string, { clusters }: ProjectSettings): Promise<void> {
  const inventory = clusters[name];
  if (inventory && !(await isAttached(name))) await registerExistingCluster(inventory);
}

function selectedScenarioNames(names: readonly string[], suite: string | undefined): readonly string[] {
  if (suite === undefined) return names;
  if (names.length > 0) {
    throw new UsageError('--suite cannot be combined with scenario names', {
      hint: 'name the suite among the scenarios instead',
    });
  }
  if (scenariosOfSuite(suite)) return [suite];
  throw unknownNameError('suite', suite, Object.keys(SUITES));
}
