// Records which local process owns which lock, so that the lock of a killed local process can be taken over before it expires.
import { mkdir, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { readProcessIdentity, isProcessAlive, type ProcessIdentity } from '../../hosts/processes.ts';
import { stateDirectory } from '../../hosts/state-directory.ts';

/** The files of dead owners are deleted at this age, long after their locks have expired. */
const OWNER_FILE_RETENTION_MS = 24 * 3_600_000;

/**
 * The machine is recorded because several machines or containers may share the state directory, and a process ID is only meaningful on its
 * own machine.
 */
type LockOwnerProcess = ProcessIdentity & { readonly machine: string };

export async function writeLockOwnerFile(id: string): Promise<void> {
  await mkdir(lockOwnerDirectory(), { recursive: true });
  await deleteStaleOwnerFiles();
  const owner = { ...(await readProcessIdentity(process.pid)), machine: hostname() };
  await writeFile(lockOwnerFilePath(id), JSON.stringify(owner));
}

export async function deleteLockOwnerFile(id: string): Promise<void> {
  await rm(lockOwnerFilePath(id), { force: true });
}

/** Returns true only if a process on this machine took the lock and has exited. */
export async function isLockOwnerDead(id: string): Promise<boolean> {
  try {
    const owner = JSON.parse(await readFile(lockOwnerFilePath(id), 'utf8')) as LockOwnerProcess;
    return owner.machine === hostname() && !(await isProcessAlive(owner));
  } catch {
    return false;
  }
}

async function deleteStaleOwnerFiles(): Promise<void> {
  for (const id of await readdir(lockOwnerDirectory())) {
    // The owner may delete its file concurrently.
    const changedMs = (await stat(lockOwnerFilePath(id)).catch(() => undefined))?.mtimeMs ?? Infinity;
    if (changedMs < Date.now() - OWNER_FILE_RETENTION_MS && (await isLockOwnerDead(id)))
      await deleteLockOwnerFile(id);
  }
}

function lockOwnerDirectory(): string {
  return join(stateDirectory(), 'locks');
}

/** The ID is escaped because it may come from a remote host. */
function lockOwnerFilePath(id: string): string {
  return join(lockOwnerDirectory(), encodeURIComponent(id));
}
