// Which process of this machine has which lock. The lock of a process that was killed here need not expire first.
import { mkdir, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { identityOf, isAlive, type ProcessIdentity } from '../../hosts/processes.ts';
import { stateDirectory } from '../../hosts/state-directory.ts';

/** Long after the lock has expired. */
const KEPT_MS = 24 * 3_600_000;

/** The state directory may be shared by several machines or containers, whose process IDs mean nothing here. */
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

/** false if the lock was taken elsewhere. */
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
    // Its owner may remove it at this moment.
    const changedMs = (await stat(pathOf(id)).catch(() => undefined))?.mtimeMs ?? Infinity;
    if (changedMs < Date.now() - KEPT_MS && (await isOwnerDead(id))) await forgetOwner(id);
  }
}

function folder(): string {
  return join(stateDirectory(), 'locks');
}

/** IDs come from hosts. */
function pathOf(id: string): string {
  return join(folder(), encodeURIComponent(id));
}
