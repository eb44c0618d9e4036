// Runs the commands with which a scenario checks the user's application before the fault and after the recovery.
import { runUserCommand } from '../cluster/access/user-command.ts';
import type { Cluster } from '../cluster/cluster.ts';
import type { CommandChecked } from '../record/application.ts';
import { HoldfastError } from '../util/errors.ts';
import type { ExecuteScenarioOptions } from './context.ts';

/** @throws HoldfastError if a check fails before the fault, because it could not tell what the fault has done */
export async function runCommandChecks(
  { definition, recorder, clock, signal }: ExecuteScenarioOptions,
  cluster: Cluster,
  when: CommandChecked['when'],
): Promise<void> {
  for (const { name, ...command } of definition.commandChecks ?? []) {
    const fromMs = clock.now();
    const { failure, text } = await runUserCommand(cluster, command, signal, { HOLDFAST_CHECK: when });
    recorder.append({ type: 'command.checked', fromMs, atMs: clock.now(), name, when, failure, text });
    if (failure !== undefined && when === 'before')
      throw new HoldfastError(`your check "${name}" failed before the fault (${failure})`);
  }
}
