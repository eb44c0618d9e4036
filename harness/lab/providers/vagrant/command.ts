// Runs Vagrant in the folder of a lab. That folder has its own Vagrantfile, so it does not depend on this checkout.
import { hasProgram, runLocal } from '../../../hosts/local.ts';

interface VagrantRunOptions {
  readonly timeoutMs: number;
  readonly signal?: AbortSignal;
  readonly onLine?: (line: string) => void;
}

/** @param folder the folder that contains the Vagrantfile and its plan.json */
export async function runVagrant(
  folder: string,
  argv: readonly string[],
  run: VagrantRunOptions,
): Promise<string> {
  const { onLine, ...limits } = run;
  const { stdout } = await runLocal(['vagrant', ...argv], {
    ...limits,
    ...(onLine && { onLine: (line: string) => cleanVagrantOutput(line).forEach(onLine) }),
    env: {
      VAGRANT_CWD: folder,
      VAGRANT_DOTFILE_PATH: `${folder}/.vagrant`,
      VAGRANT_VAGRANTFILE: 'Vagrantfile',
      VAGRANT_NO_COLOR: '1',
      // This stops Vagrant from checking for new versions of itself.
      VAGRANT_CHECKPOINT_DISABLE: '1',
    },
  });
  return stdout;
}

/** Removes progress updates and terminal codes, which Vagrant also writes without a terminal. */
export function cleanVagrantOutput(line: string): readonly string[] {
  return line
    .split('\r')
    .map((part) => part.replaceAll(/\u001B\[\d*[A-Za-z]/g, '').trim())
    .filter((part) => part !== '' && !part.startsWith('Progress: '));
}

/** Returns the names of the installed plugins, or undefined if Vagrant is not installed. */
export async function vagrantPlugins(): Promise<readonly string[] | undefined> {
  if (!(await hasProgram('vagrant'))) return undefined;
  const options = { timeoutMs: 60_000, env: { VAGRANT_CHECKPOINT_DISABLE: '1' } };
  return parsePlugins((await runLocal(['vagrant', 'plugin', 'list'], options)).stdout);
}

/** Parses the output of `vagrant plugin list`, which has lines such as "vagrant-libvirt (0.11.2, system)". */
export function parsePlugins(text: string): readonly string[] {
  return text.split('\n').flatMap((line) => /^(\S+) \(/.exec(line)?.[1] ?? []);
}
