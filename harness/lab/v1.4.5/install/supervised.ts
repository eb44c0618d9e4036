// Runs a command and searches its output for the design document's known errors. Such an error is repaired while the command retries, or
// before the command is run again.
import { type Host, shellQuote } from '../../../hosts/host.ts';
import type { Testbed } from '../../../hosts/provider.ts';
import { CommandError, type CommandFailure, HoldfastError } from '../../../util/errors.ts';
import type { ProgressListener } from '../../../util/progress.ts';
import { withTimeoutSignal } from '../../../util/wait.ts';
import { runWithCrashMonitor } from '../../build/crash-monitor.ts';
import { type PlannedCommand, repairsForOutput } from '../plan/plan.ts';
import type { BundleFolder } from './bundle-folder.ts';
import type { KnownErrorRepairer } from './repairs.ts';
import { bashArgv } from './shell.ts';

export interface InstallContext {
  readonly lab: Testbed;
  readonly bundle: BundleFolder;
  readonly repairs: KnownErrorRepairer;
  readonly progress: ProgressListener;
  /** The join token. Its value is known once kubeadm init has printed it, in this run or in an earlier run. */
  readonly token: { value: string | undefined };
}

/** The context of one action, which adds the id of its step (`row`) and the name of its host. */
export interface InstallActionContext extends InstallContext {
  readonly row: string;
  /** The name of the step in the progress output. */
  readonly step: string;
  readonly host: string;
  readonly signal: AbortSignal;
}

type RepairableCommand = Pick<PlannedCommand, 'command' | 'acceptExitCodes'> & { readonly timeoutMs: number };

/** @returns stdout and stderr, combined in order */
export async function runWithRepairs(
  action: RepairableCommand,
  host: Host,
  context: InstallActionContext,
): Promise<string> {
  // Each error is repaired at most once, which limits the number of attempts.
  for (let attempt = 0; attempt <= context.repairs.plan.repairs.length; attempt += 1) {
    const { repaired, ...ending } = await withTimeoutSignal(action.timeoutMs, context.signal, (limited) => {
      const run = (signal: AbortSignal) => runCommandOnce(action.command, host, { ...context, signal });
      return action.command.startsWith('kubeadm ') ? runWithCrashMonitor(host, limited, run) : run(limited);
    });
    if ((action.acceptExitCodes ?? [0]).includes(ending.exitCode ?? -1)) return ending.stdout;
    if (repaired === 0) throw new CommandError(ending);
  }
  throw new HoldfastError(`${host.name}: ${action.command}: still fails after all repairs`);
}

/** Runs the command once. In the result, `repaired` is the number of errors that were repaired while the command ran. */
async function runCommandOnce(
  command: string,
  host: Host,
  context: InstallActionContext,
): Promise<CommandFailure & { readonly repaired: number }> {
  const startedAt = performance.now();
  const argv = bashArgv(command);
  const stream = await host.stream(argv, { signal: context.signal });
  const lines: string[] = [];
  const repairs: Promise<void>[] = [];
  for await (const line of stream.lines) {
    lines.push(line);
    context.progress.output(context.step, `${host.name}: ${line}`);
    for (const planned of repairsForOutput(context.repairs.plan, context.row, line)) {
      const repair = context.repairs.repair(planned, { ...context, line });
      repair.catch(() => void stream.close());
      repairs.push(repair);
    }
  }
  await Promise.all(repairs);
  const { exitCode, reason } = await stream.done;
  context.signal.throwIfAborted();
  return {
    host: host.name,
    commandLine: shellQuote(argv),
    exitCode,
    stdout: lines.map((line) => `${line}\n`).join(''),
    stderr: '',
    durationMs: performance.now() - startedAt,
    ...(reason !== undefined && { reason }),
    repaired: repairs.length,
  };
}
