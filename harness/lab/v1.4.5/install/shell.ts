// Runs the commands of the v1.4.5 installation plan with bash on a host.
import { ANY_EXIT_CODE, type Host } from '../../../hosts/host.ts';
import type { PlannedCommand } from '../plan/plan.ts';

/** Wraps a script for bash, so that it stops at the first failing command and writes its stderr to stdout. */
export function bashArgv(command: string): readonly string[] {
  return ['bash', '-ec', `exec 2>&1\n${command}`];
}

/** Returns whether the command can be skipped, because its `unless` check exits with 0. */
export async function isAlreadyDone(
  { unless }: PlannedCommand,
  host: Host,
  signal: AbortSignal,
): Promise<boolean> {
  if (unless === undefined) return false;
  const { exitCode } = await host.run(['bash', '-c', unless], { signal, acceptExitCodes: ANY_EXIT_CODE });
  return exitCode === 0;
}
