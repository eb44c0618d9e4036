// Provides the Debian base image: from a registry, or bootstrapped with mmdebstrap.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { hasProgram, runLocal } from '../../hosts/local.ts';
import { asError, EnvironmentError } from '../../util/errors.ts';
import { proxyEnvVariables } from '../../util/proxy.ts';
import type { DebianRecipe } from './recipes.ts';
import { imageExists, importArchive, type ImageTaskOptions, pullImage } from './engine.ts';

const BOOTSTRAP_PACKAGES = ['mmdebstrap', 'debian-archive-keyring'];
/** Without this hook, which old versions of mmdebstrap lack, Perl is installed only to merge /usr. */
const MERGED_USR_HOOK = '/usr/share/mmdebstrap/hooks/merged-usr';
/** Gives a command a temporary folder in memory, which saves waiting for the disk and ends with the command. It needs root. */
const WITH_MEMORY_FOLDER = [
  'unshare',
  '--mount',
  'sh',
  '-c',
  'mount -t tmpfs tmpfs /var/tmp && TMPDIR=/var/tmp exec "$@"',
  'sh',
];
const PULL_TIMEOUT_MS = 60_000;
const INSTALL_TIMEOUT_MS = 180_000;

export interface DebianOptions extends ImageTaskOptions {
  readonly recipe: DebianRecipe;
}

/** @returns the reference of the base image: its name in the registry, or holdfast's tag */
export async function ensureDebianImage(options: DebianOptions): Promise<string> {
  const { docker, image, recipe, log, signal } = options;
  if (await imageExists(docker, image.tag)) return image.tag;
  if (await imageExists(docker, recipe.registryImage)) return recipe.registryImage;
  try {
    log.write(`pulling ${recipe.registryImage}\n`);
    const limit = { timeoutMs: PULL_TIMEOUT_MS, signal };
    await pullImage(docker, recipe.registryImage, limit, (text) => log.write(text));
    return recipe.registryImage;
  } catch (thrown) {
    signal.throwIfAborted();
    if (recipe.suite === undefined)
      throw new EnvironmentError(`${recipe.registryImage} cannot be pulled: ${asError(thrown).message}`, {
        hint: 'check the key os, or load that image into the Docker Engine (docker pull, docker load)',
      });
    log.write(
      `pulling failed (${asError(thrown).message}); bootstrapping Debian ${recipe.suite} from packages\n`,
    );
    await bootstrapDebianImage(options, recipe.suite);
    return image.tag;
  }
}

async function bootstrapDebianImage(options: DebianOptions, suite: string): Promise<void> {
  const { log, signal } = options;
  await ensureMmdebstrap(options);
  const hasMemoryFolder = await runLocal([...WITH_MEMORY_FOLDER, 'true']).then(
    () => true,
    () => false,
  );
  const [program, ...words] = [
    ...(hasMemoryFolder ? WITH_MEMORY_FOLDER : []),
    ...['mmdebstrap', '--variant=apt', '--dpkgopt=force-unsafe-io', '--format=tar'],
    ...(existsSync(MERGED_USR_HOOK) ? [`--hook-dir=${MERGED_USR_HOOK}`] : []),
    suite,
    '-',
  ];
  const child = spawn(program, words, {
    stdio: ['ignore', 'pipe', 'pipe'],
    env: { ...process.env, ...proxyEnvVariables() },
    signal,
  });
  child.stderr.setEncoding('utf8').on('data', (text: string) => log.write(text));
  const closed = once(child, 'close') as Promise<[number | null]>;
  const ended = closed.then(([exitCode]) => {
    if (exitCode !== 0)
      throw new EnvironmentError(`mmdebstrap failed with exit code ${exitCode ?? 'unknown'}`);
  });
  await importArchive(options, child.stdout, ended);
}

async function ensureMmdebstrap({ recipe, log, signal }: DebianOptions): Promise<void> {
  if (await hasProgram('mmdebstrap')) return;
  const mayInstall = process.getuid?.() === 0 && (await hasProgram('apt-get'));
  if (!mayInstall) {
    throw new EnvironmentError(
      `no base image: ${recipe.registryImage} cannot be pulled, and mmdebstrap is not installed`,
      {
        hint: `as root: apt-get install mmdebstrap debian-archive-keyring; or load ${recipe.registryImage} into the Docker Engine (docker pull, docker load)`,
      },
    );
  }
  log.write('installing mmdebstrap\n');
  const options = {
    timeoutMs: INSTALL_TIMEOUT_MS,
    signal,
    env: { ...proxyEnvVariables(), DEBIAN_FRONTEND: 'noninteractive' },
  };
  const install = ['apt-get', 'install', '-y', '--no-install-recommends', ...BOOTSTRAP_PACKAGES];
  try {
    await runLocal(['apt-get', 'update'], options);
    await runLocal(install, options);
  } catch (thrown) {
    signal.throwIfAborted();
    throw new EnvironmentError('mmdebstrap could not be installed', {
      cause: asError(thrown),
      hint: `as root: apt-get update && ${install.join(' ')}`,
    });
  }
}
