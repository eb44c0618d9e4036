// A lab of `holdfast up`. No process of the tests holds its lease, so the programs that they start find it idle.
import { z } from 'zod';
import { stateDirectory } from '../../harness/hosts/state-directory.ts';
import { DEFAULT_PROFILE } from '../../harness/lab/images/profiles/index.ts';
import { HoldfastError } from '../../harness/util/errors.ts';
import { endOf, startHoldfast } from './holdfast-command.ts';

const UP = z.object({ run: z.string() });
const DOWN = z.object({ removed: z.array(z.string()) });

export interface KeptLab {
  /** The flags with which `holdfast run` finds it. */
  readonly flags: readonly string[];
  remove(): Promise<void>;
}

/** @param topology a name or a file. @throws HoldfastError with the output of the command */
export async function keepLab(topology: string, signal: AbortSignal): Promise<KeptLab> {
  const flags = ['--topology', topology, '--kubernetes', DEFAULT_PROFILE.kubernetesVersion];
  const { run } = UP.parse(await answerOf(['up', ...flags], signal));
  return { flags, remove: () => removeLab(run) };
}

/** `down` also succeeds for a name that does not exist, and the next part would then run beside this lab. */
async function removeLab(run: string): Promise<void> {
  const { removed } = DOWN.parse(await answerOf(['down', '--cluster', run]));
  if (!removed.some((name) => name.includes(run)))
    throw new HoldfastError(`holdfast down did not find the lab ${run}`);
}

async function answerOf(words: readonly string[], signal?: AbortSignal): Promise<unknown> {
  const { exitCode, stdout, stderr } = await endOf(
    startHoldfast(stateDirectory(), ...words, '--json'),
    signal,
  );
  if (exitCode === 0) return JSON.parse(stdout);
  signal?.throwIfAborted();
  throw new HoldfastError(`holdfast ${words.join(' ')}: ${stderr}`);
}
