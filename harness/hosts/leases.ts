// Lease files record which holdfast processes use a shared resource, with one file for each process. Locks are built from such files too.
// The files of dead processes are ignored.
import { randomUUID } from 'node:crypto';
import { mkdir, readdir, rm, writeFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { sleepFor, waitFor } from '../util/wait.ts';
import { readProcessIdentity, isProcessAlive, type ProcessIdentity } from './processes.ts';

export async function takeLease(folder: string, pid = process.pid): Promise<void> {
  const name = await leaseFileName(pid);
  await mkdir(folder, { recursive: true });
  await writeFile(join(folder, name), '');
}

/**
 * Removes the leases of this process and of dead processes.
 * @returns the PIDs of the remaining holders
 */
export async function releaseLease(folder: string, pid = process.pid): Promise<readonly number[]> {
  const holders: number[] = [];
  for (const name of await readdir(folder).catch(() => [])) {
    const identity = parseLeaseFileName(name);
    if (identity.pid !== pid && (await isProcessAlive(identity))) holders.push(identity.pid);
    else await rm(join(folder, name), { force: true });
  }
  return holders;
}

async function leaseFileName(pid: number): Promise<string> {
  const identity = await readProcessIdentity(pid);
  if (!identity) throw new Error(`process ${pid} does not exist`);
  return `${pid}-${identity.startTime}`;
}

function parseLeaseFileName(name: string): ProcessIdentity {
  const [pid = '', startTime = ''] = name.split('-');
  return { pid: Number(pid), startTime };
}

const ENGINE_LOCK = {
  name: 'the Docker Engine lock',
  holder: 'another holdfast process is starting or stopping the engine',
};

/**
 * Runs `work` under a machine-wide lock on the folder. A process creates a lock file beside the folder, and holds the lock if no other live
 * process has such a file. If two processes try at the same time, both remove their files and retry after a random delay.
 */
export async function withLock<T>(
  folder: string,
  timeoutMs: number,
  work: () => Promise<T>,
  { name: what, holder, signal }: typeof ENGINE_LOCK & { readonly signal?: AbortSignal } = ENGINE_LOCK,
): Promise<T> {
  const [parent, prefix] = [dirname(folder), `.${basename(folder)}.lock-`];
  const own = `${prefix}${await leaseFileName(process.pid)}-${randomUUID()}`;
  const release = (): Promise<void> => rm(join(parent, own), { force: true });
  const isTaken = async (name: string): Promise<boolean> => {
    if (!name.startsWith(prefix) || name === own) return false;
    if (await isProcessAlive(parseLeaseFileName(name.slice(prefix.length)))) return true;
    await rm(join(parent, name), { force: true });
    return false;
  };
  await mkdir(parent, { recursive: true });
  // This first write is outside the retry loop, so that a disk error is not reported as a lock that another process holds.
  await writeFile(join(parent, own), '');
  try {
    await waitFor(what, { timeoutMs, intervalMs: 100, ...(signal && { signal }) }, async (waiting) => {
      await writeFile(join(parent, own), '');
      const others = await Promise.all((await readdir(parent)).map(isTaken));
      if (!others.includes(true) && !waiting.aborted) return { done: undefined };
      await release();
      await sleepFor(100 * Math.random());
      return { missing: holder };
    });
    return await work();
  } finally {
    await release();
  }
}
