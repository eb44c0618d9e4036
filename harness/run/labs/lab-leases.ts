// Which labs are in use: each process that uses one holds a lease on it until it ends.
import { readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { returnLease, takeLease, withLock } from '../../hosts/leases.ts';
import { stateDirectory } from '../../hosts/state-directory.ts';
import type { LabDescriptor } from '../../model/description.ts';
import { UsageError } from '../../util/errors.ts';

const CHOICE_TIMEOUT_MS = 120_000;

/** Marks a lab as in use until this process ends. */
export async function claimLab(runId: string): Promise<void> {
  const lock = { name: 'the lock on leases of labs', holder: 'another holdfast process is claiming a lab' };
  // Without the lock, another process could find the lab unused, and then remove its folder with the new lease.
  const claim = async (): Promise<void> => {
    await forgetUnusedLabs();
    await takeLease(labLeases(runId));
  };
  await withLock(join(stateDirectory(), 'leases'), CHOICE_TIMEOUT_MS, claim, lock);
}

/** Claims the lab that the work finds, before another process can find it too. */
export async function claimFound<L extends { readonly descriptor: Pick<LabDescriptor, 'runId'> }>(
  signal: AbortSignal,
  find: () => Promise<L | undefined>,
): Promise<L | undefined> {
  const lock = {
    name: 'the lock on idle labs',
    holder: 'another holdfast process is choosing a lab',
    signal,
  };
  return withLock(
    join(stateDirectory(), 'labs'),
    CHOICE_TIMEOUT_MS,
    async () => {
      const lab = await find();
      if (lab) await claimLab(lab.descriptor.runId);
      return lab;
    },
    lock,
  );
}

async function forgetUnusedLabs(): Promise<void> {
  const folder = join(stateDirectory(), 'labs');
  for (const runId of await readdir(folder).catch(() => [])) {
    if (!(await isLabBusy(runId))) await rm(join(folder, runId), { recursive: true, force: true });
  }
}

/** Whether another running holdfast process uses the lab. */
export async function isLabBusy(runId: string): Promise<boolean> {
  return (await returnLease(labLeases(runId))).length > 0;
}

function labInUse(runId: string): UsageError {
  return new UsageError(`the lab of run ${runId} is in use by another holdfast process`, {
    hint: 'stop that process (Ctrl-C), choose another lab with --cluster, or add --force',
  });
}

/** @throws UsageError if another holdfast process is using one of the labs */
export async function requireUnused(
  labs: readonly { readonly descriptor: Pick<LabDescriptor, 'runId'> }[],
): Promise<void> {
  for (const { descriptor } of labs) {
    if (await isLabBusy(descriptor.runId)) throw labInUse(descriptor.runId);
  }
}

function labLeases(runId: string): string {
  return join(stateDirectory(), 'labs', runId);
}
