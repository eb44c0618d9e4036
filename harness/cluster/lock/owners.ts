// Records which local process owns which lock, so that the lock of a killed local process can be taken over before it expires.
import { mkdir, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { identityOf, isAlive, type ProcessIdentity } from '../../hosts/processes.ts';
import { stateDirectory } from '../../hosts/state-directory.ts';

/** The files of dead owners are deleted at this age, long after their locks have expired. */
const KEPT_MS = 24 * 3_600_000;

/**
 * The machine is recorded because several machines or containers may share the state directory, and a process ID is only meaningful on its
 * own machine.
 */
type Owner = ProcessIdentity & { readonly machine: string };

export async function noteOwner(id: string): Promise<void> {
  await mkdir(folder(), { recursive: true });
  await forgetOldOwners();
  const owner = { ...(await identityOf(process.pid)), machine: hostname() };
  await writeFile(pathOf(id), JSON.stringify(owner));
}

export async function forgetOwner(id: string): Promise<void> {
  await rm(pathOf(id), { force: true });
}

/** Returns true only if a process on this machine took the lock and has exited. */
export async function isOwnerDead(id: string): Promise<boolean> {
  try {
    const owner = JSON.parse(await readFile(pathOf(id), 'utf8')) as Owner;
    return owner.machine === hostname() && !(await isAlive(owner));
  } catch {
    return false;
  }
}

async function forgetOldOwners(): Promise<void> {
  for (const id of await readdir(folder())) {
    // The owner may delete its file concurrently.
    const changedMs = (await stat(pathOf(id)).catch(() => undefined))?.mtimeMs ?? Infinity;
    if (changedMs < Date.now() - KEPT_MS && (await isOwnerDead(id))) await forgetOwner(id);
  }
}

function folder(): string {
  return join(stateDirectory(), 'locks');
}

/** The ID is escaped because it may come from a remote host. */
function pathOf(id: string): string {
  return join(folder(), encodeURIComponent(id));
}
