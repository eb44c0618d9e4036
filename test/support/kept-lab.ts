// A lab of `holdfast up`. No process of the tests holds its lease, so the programs that they start find it idle.
import { stateDirectory } from '../../harness/hosts/state-directory.ts';
import { DEFAULT_PROFILE } from '../../harness/lab/images/profiles/index.ts';
import type { Created } from '../../harness/run/labs/create.ts';
import { HoldfastError } from '../../harness/util/errors.ts';
import { endOf, startHoldfast } from '../clusters/holdfast-command.ts';

export interface KeptLab {
  /** The flags with which `holdfast run` finds it. */
  readonly flags: readonly string[];
  remove(): Promise<void>;
}

/** @param topology a name or a file. @throws HoldfastError with the output of the command */
export async function keepLab(topology: string, signal: AbortSignal): Promise<KeptLab> {
  const flags = ['--topology', topology, '--kubernetes', DEFAULT_PROFILE.kubernetesVersion];
  const { cluster } = JSON.parse(await outputOf(['up', ...flags, '--json'], signal)) as Created;
  return { flags, remove: async () => void (await outputOf(['down', '--cluster', cluster])) };
}

async function outputOf(words: readonly string[], signal?: AbortSignal): Promise<string> {
  const { exitCode, stdout, stderr } = await endOf(startHoldfast(stateDirectory(), ...words), signal);
  if (exitCode === 0) return stdout;
  signal?.throwIfAborted();
  throw new HoldfastError(`holdfast ${words.join(' ')}: ${stderr}`);
}
