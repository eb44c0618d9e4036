// Tracks which testbeds are in use. A process that uses a testbed holds a lease on it until the process ends.
import { readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { releaseLease, takeLease, withLock } from '../../hosts/leases.ts';
import { stateDirectory } from '../../hosts/state-directory.ts';
import type { TestbedDescriptor } from '../../domain/description.ts';
import { UsageError } from '../../util/errors.ts';

const LEASE_LOCK_TIMEOUT_MS = 120_000;

/** Marks a testbed as in use until this process ends. */
export async function claimTestbed(runId: string): Promise<void> {
  const lock = { name: 'the lock on leases of labs', holder: 'another holdfast process is claiming a lab' };
  // Without the lock, another process could see the testbed as unused, and delete its lease folder together with the new lease.
  const claim = async (): Promise<void> => {
    await removeUnusedLeaseFolders();
    await takeLease(leaseFolderOf(runId));
  };
  await withLock(join(stateDirectory(), 'leases'), LEASE_LOCK_TIMEOUT_MS, claim, lock);
}

/** Lets other processes use the testbed, such as the one behind `startLab()`. */
export async function releaseTestbed(runId: string): Promise<void> {
  await releaseLease(leaseFolderOf(runId));
}

/** Calls `find` under a lock and claims the testbed that it returns, so that no other process can pick the same testbed. */
export async function findAndClaimTestbed<
  L extends { readonly descriptor: Pick<TestbedDescriptor, 'runId'> },
>(signal: AbortSignal, find: () => Promise<L | undefined>): Promise<L | undefined> {
  const lock = {
    name: 'the lock on idle labs',
    holder: 'another holdfast process is choosing a lab',
    signal,
  };
  return withLock(
    join(stateDirectory(), 'labs'),
    LEASE_LOCK_TIMEOUT_MS,
    async () => {
      const testbed = await find();
      if (testbed) await claimTestbed(testbed.descriptor.runId);
      return testbed;
    },
    lock,
  );
}

async function removeUnusedLeaseFolders(): Promise<void> {
  const folder = join(stateDirectory(), 'labs');
  for (const runId of await readdir(folder).catch(() => [])) {
    if (!(await isTestbedBusy(runId))) await rm(join(folder, runId), { recursive: true, force: true });
  }
}

/** Returns whether another running holdfast process uses the testbed. */
export async function isTestbedBusy(runId: string): Promise<boolean> {
  return (await releaseLease(leaseFolderOf(runId))).length > 0;
}

function testbedInUseError(runId: string): UsageError {
  return new UsageError(`the lab of run ${runId} is in use by another holdfast process`, {
    hint: 'stop that process (Ctrl-C), choose another lab with --cluster, or add --force',
  });
}

/** @throws UsageError if another holdfast process is using one of the testbeds */
export async function requireTestbedsUnused(
  testbeds: readonly { readonly descriptor: Pick<TestbedDescriptor, 'runId'> }[],
): Promise<void> {
  for (const { descriptor } of testbeds) {
    if (await isTestbedBusy(descriptor.runId)) throw testbedInUseError(descriptor.runId);
  }
}

function leaseFolderOf(runId: string): string {
  return join(stateDirectory(), 'labs', runId);
}
