import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { releaseLease, takeLease, withLock } from './leases.ts';
import { readProcessIdentity, isProcessAlive } from './processes.ts';

async function inFolder(body: (folder: string) => Promise<void>): Promise<void> {
  const folder = await mkdtemp(join(tmpdir(), 'holdfast-leases-'));
  try {
    await body(folder);
  } finally {
    await rm(folder, { recursive: true });
  }
}

test('a process is not confused with an earlier one with the same PID', async () => {
  const identity = await readProcessIdentity(process.pid);
  expect(identity).toBeDefined();
  if (!identity) return;
  expect(await isProcessAlive(identity)).toBe(true);
  expect(await isProcessAlive({ ...identity, startTime: '1' })).toBe(false);
});

test('a lease is valid only while its process is running', () =>
  inFolder(async (folder) => {
    const other = spawn('sleep', ['60']);
    await once(other, 'spawn');
    await takeLease(folder);
    await takeLease(folder, other.pid);
    expect(await releaseLease(folder)).toEqual([other.pid]);
    other.kill('SIGKILL');
    await once(other, 'exit');
    expect(await releaseLease(folder)).toEqual([]);
    expect(await readdir(folder)).toEqual([]);
  }));

test('removes the lease of a process whose PID was reused', () =>
  inFolder(async (folder) => {
    await writeFile(join(folder, `${process.ppid}-1`), '');
    expect(await releaseLease(folder)).toEqual([]);
  }));

test('a folder without leases has no holders', async () => {
  expect(await releaseLease('/nowhere/at/all')).toEqual([]);
});

test('the lock admits one holder at a time, also after a failure, and leaves no file', () =>
  inFolder(async (folder) => {
    let [inside, most] = [0, 0];
    const work = async (): Promise<void> => {
      most = Math.max(most, (inside += 1));
      await new Promise((resolve) => setTimeout(resolve, 50));
      inside -= 1;
      throw new Error('broken');
    };
    const ends = await Promise.allSettled([1, 2, 3, 4].map(() => withLock(join(folder, 'a'), 60_000, work)));
    expect(ends).toMatchObject(Array(4).fill({ reason: { message: 'broken' } }));
    expect([most, await readdir(folder)]).toEqual([1, []]);
  }));

test('the lock of a process that was killed does not count', () =>
  inFolder(async (folder) => {
    await writeFile(join(folder, `.a.lock-${process.ppid}-1-1`), '');
    expect(await withLock(join(folder, 'a'), 60_000, () => readdir(folder))).toHaveLength(1);
  }));

test('reports a lock that is not released in time', () =>
  inFolder((folder) =>
    withLock(join(folder, 'a'), 60_000, async () => {
      await expect(withLock(join(folder, 'a'), 300, () => Promise.resolve())).rejects.toThrow(
        'timed out after 300 ms waiting for the Docker Engine lock',
      );
    }),
  ));
