// holdfast heal: heals faults that crashed runs left behind on the testbeds.
import type { Command } from 'commander';
import { healTestbeds, type HealedLab } from '../../run/healing/heal.ts';
import { describeHealing, type HostHealing, UNREACHABLE_HINT } from '../../run/healing/leftovers.ts';
import { noLabFoundMessage } from '../../run/testbeds/find.ts';
import { EXIT_CODES } from '../../util/errors.ts';
import { runInterruptibly } from '../../util/processes/interruptible.ts';
import { TerminalProgress } from '../../util/terminal-progress.ts';
import { CLUSTER_FLAG, jsonFlag } from '../flags/options.ts';
import { alignColumns, printResult, type ProgressFlags } from '../terminal/outputs.ts';
import { terminalProgressHooks } from '../terminal/terminal-view.ts';

interface HealFlags extends ProgressFlags {
  readonly cluster?: string;
  readonly force?: true;
}

const HEAL_HELP = `
holdfast switches on hosts that are powered off, resumes frozen hosts, heals the faults recorded in the journals of crashed runs,
and runs all pending undo scripts on the hosts. The command is idempotent.

While a run on any machine uses the cluster, healing needs --force. That run then stops before its next fault.
A host that is unreachable over SSH is switched on only if a fault that this machine recorded switched it off.

Examples:
  holdfast heal
  holdfast heal --json | jq ".labs[].problems"`;

export function defineCommand(command: Command): void {
  command
    .option(CLUSTER_FLAG, 'heal only the cluster with this name or run ID')
    .option('--force', 'heal even if another holdfast process is using the cluster, and stop that process')
    .addOption(jsonFlag('print JSON: {"labs": [{run, hosts, faults, unfinished, problems}]}'))
    .addHelpText('after', HEAL_HELP)
    .action(async (flags: HealFlags) => {
      const progress = new TerminalProgress(flags);
      const labs = await runInterruptibly(progress, (signal) =>
        healTestbeds({ cluster: flags.cluster, force: flags.force }, terminalProgressHooks(progress, signal)),
      );
      printResult(flags.output, { labs }, labs.length > 0 ? renderHealing(labs) : await noLabFoundMessage());
      if (labs.some(({ problems }) => problems.length > 0)) process.exitCode = EXIT_CODES.inconclusive;
    });
}

/** For each testbed, lists the hosts first, then the recorded faults, then the problems. */
export function renderHealing(labs: readonly HealedLab[]): string {
  return labs.map((lab) => `${renderHealedTestbed(lab).join('\n')}\n`).join('\n');
}

function renderHealedTestbed({ run, hosts, ...others }: HealedLab): string[] {
  const lines = describeHealing({ ...others, hosts: [] });
  const isUnreachable = hosts.some(({ problem }) => problem === 'unreachable');
  return [
    `lab of run ${run}`,
    ...alignColumns(hosts.map((host) => [`  ${host.host}`, describeHostHealing(host)])),
    ...lines.map((line) => line.replaceAll(/^/gm, '  ')),
    ...(isUnreachable ? [`  → ${UNREACHABLE_HINT}`] : []),
  ];
}

function describeHostHealing({ done, problem }: HostHealing): string {
  return [...done, ...(problem === undefined ? [] : [problem])].join(', ') || 'nothing to undo';
}
