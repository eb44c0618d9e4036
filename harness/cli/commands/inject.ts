// holdfast inject: injects one fault into a running testbed. Before that, it records how to undo the fault and installs the undo script on
// the hosts.
import type { Command } from 'commander';
import type { Evidence } from '../../record/events.ts';
import { injectSingleFault, type InjectionOutcome, previewInjection } from '../../run/inject.ts';
import { INJECT_OPTIONS } from '../../run/options/inject-options.ts';
import { renderFaultPreview, VERBOSE_HINT } from '../../scenario/safety/preview.ts';
import { UsageError } from '../../util/errors.ts';
import { runInterruptibly } from '../../util/processes/interruptible.ts';
import { TerminalProgress } from '../../util/terminal-progress.ts';
import { formatDuration } from '../../util/text.ts';
import { addFlags, jsonFlag, requestFromFlags } from '../flags/options.ts';
import { printResult, printText, type ProgressFlags } from '../terminal/outputs.ts';
import { terminalProgressHooks } from '../terminal/terminal-view.ts';

interface InjectFlags extends ProgressFlags {
  readonly for: number;
  readonly dryRun?: true;
  readonly topology?: string;
}

const INJECT_HELP = `
A target is a host name, an alias (master2), a role (vip-holder, standbys, etcd-leader), or a comma-separated list of these.

holdfast heals the fault after --for, or immediately on Ctrl-C. If holdfast is killed, the hosts undo the fault after --deadline,
and \`holdfast heal\` does it earlier. A host that is off or frozen depends on a process on this machine to bring it back.

Examples:
  holdfast inject kill-process vip-holder --param process=kubelet --param stays=true --for 30s
  holdfast inject power-off master2 --for 2m
  holdfast inject pause-process standbys --param process=keepalived --for 10s --dry-run
  holdfast inject isolate-host vip-holder --for 20s --dry-run --topology my-cluster.yaml
  holdfast inject isolate-host vip-holder --for 20s --cluster prod --yes-break prod`;

export function defineCommand(command: Command): void {
  addFlags(command, INJECT_OPTIONS)
    .argument('<fault>', 'fault to inject (see holdfast list)')
    .argument('<target>', 'host name, alias or role, or a comma-separated list')
    .option('--dry-run', 'show what the fault would do, without changing anything')
    .option('--verbose', 'with --dry-run: print the commands for each host')
    .option('--topology <name|file>', 'with --dry-run: use this topology instead of a lab')
    .addOption(jsonFlag('print the result as JSON'))
    .addHelpText('after', INJECT_HELP)
    .action(injectAction);
}

async function injectAction(fault: string, target: string, flags: InjectFlags): Promise<void> {
  const { topology, output } = flags;
  const options = requestFromFlags(INJECT_OPTIONS, flags);
  const request = { ...options, fault, target, durationMs: flags.for };
  const progress = new TerminalProgress(flags);
  if (flags.dryRun) {
    const { note, ...preview } = await previewInjection(request, terminalProgressHooks(progress), topology);
    const showsScripts = flags.verbose === true;
    const text = `${note === undefined ? '' : `${note}\n`}${renderFaultPreview(preview, { showsScripts })}${showsScripts ? '' : `\n${VERBOSE_HINT}\n`}`;
    printResult(output, { ...preview, note }, text);
    return;
  }
  if (topology !== undefined) {
    throw new UsageError('--topology requires --dry-run', {
      hint: 'to inject a fault, choose a cluster with --cluster instead',
    });
  }
  const evidence = (shown: readonly Evidence[]): void => {
    if (output === undefined) printText(renderEvidence(shown));
  };
  const { failure, ...injected } = await runInterruptibly(progress, (signal) =>
    injectSingleFault(request, { ...terminalProgressHooks(progress, signal), evidence }),
  );
  printResult(output, injected, renderHealingStatus(injected));
  if (failure) throw failure;
}

export function renderEvidence(evidence: readonly Evidence[]): string {
  if (evidence.length === 0) return 'no evidence was collected\n';
  return evidence
    .map(({ witness, holds, detail }) => `${holds ? 'took effect' : 'NO EFFECT'}  ${witness}: ${detail}\n`)
    .join('');
}

function renderHealingStatus({ inForceMs, healed }: Pick<InjectionOutcome, 'inForceMs' | 'healed'>): string {
  if (inForceMs === undefined)
    return healed ? 'no fault is active\n' : 'the fault may still be active; run holdfast heal\n';
  return `healed after ${formatDuration(inForceMs)}\n`;
}
