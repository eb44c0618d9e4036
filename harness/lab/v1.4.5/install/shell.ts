// Runs the plan's commands with the hosts' bash.
import { ANY_EXIT_CODE, type Host } from '../../../hosts/host.ts';
import type { PlannedCommand } from '../plan/plan.ts';

/** Stops at the first command that fails; stdout and stderr are combined in order. */
export function bashArgv(command: string): readonly string[] {
  return ['bash', '-ec', `exec 2>&1\n${command}`];
}

/** Whether the command can be skipped, because its check exits with 0. */
export async function isDone({ unless }: PlannedCommand, host: Host, signal: AbortSignal): Promise<boolean> {
  if (unless === undefined) return false;
  const { exitCode } = await host.run(['bash', '-c', unless], { signal, acceptExitCodes: ANY_EXIT_CODE });
  return exitCode === 0;
}
