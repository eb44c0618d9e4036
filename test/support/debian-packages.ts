// Installs the packages of Debian that tests need.
import { hasProgram, runLocal } from '../../harness/hosts/local.ts';
import { EnvironmentError } from '../../harness/util/errors.ts';

const APT_TIMEOUT_MS = 600_000;

/** @throws EnvironmentError with the command, if they are missing and cannot be installed */
export async function ensurePackages(names: readonly string[]): Promise<void> {
  const missing = (
    await Promise.all(names.map(async (name) => ((await isInstalled(name)) ? [] : name)))
  ).flat();
  if (missing.length === 0) return;
  const install = ['install', '--no-install-recommends', ...missing];
  const hint = `as root on Debian: apt-get ${install.join(' ')}`;
  if (process.getuid?.() !== 0 || !(await hasProgram('apt-get')))
    throw new EnvironmentError(`${missing.join(', ')}: not installed`, { hint });
  console.error(`installing ${missing.join(' ')}`);
  try {
    // Fails if the package lists are missing or outdated.
    await apt(...install).catch(async () => {
      await apt('update');
      await apt(...install);
    });
  } catch (cause) {
    throw new EnvironmentError(`${missing.join(', ')} could not be installed`, { cause, hint });
  }
}

/** For a program with the name of its package, which may also be installed in another way. */
export async function ensureProgram(name: string): Promise<void> {
  if (!(await hasProgram(name))) await ensurePackages([name]);
}

async function isInstalled(name: string): Promise<boolean> {
  const argv = ['dpkg-query', '--show', '--showformat', '${db:Status-Status}', name];
  const found = await runLocal(argv).catch(() => undefined);
  return found?.stdout === 'installed';
}

async function apt(...words: readonly string[]): Promise<void> {
  await runLocal(['apt-get', '-q', '-y', '-o', 'DPkg::Lock::Timeout=300', ...words], {
    timeoutMs: APT_TIMEOUT_MS,
    // Runlevel 1 keeps invoke-rc.d from starting daemons: tests start their own.
    env: { DEBIAN_FRONTEND: 'noninteractive', RUNLEVEL: '1' },
  });
}
