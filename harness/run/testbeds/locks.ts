// How `heal` and `down` respect the lock that a run has on its cluster.
import { ClusterLock, type LockRequest, whoUses } from '../../cluster/lock/cluster-lock.ts';
import type { Testbed } from '../../hosts/provider.ts';
import { type FoundTestbed, withTestbed } from './find.ts';
import { isTestbedBusy } from './leases.ts';

/** A testbed that cannot be opened is left to the work that follows, which reports it. @throws UsageError that names the run */
export async function requireUnlocked(testbeds: readonly FoundTestbed[]): Promise<void> {
  const found = await Promise.all(testbeds.map((one) => withTestbed(one, whoUses).catch(() => undefined)));
  const refusal = found.find((one) => one !== undefined);
  if (refusal) throw refusal;
}

/** Keeps runs away during the work. @param work learns whether a process that used the cluster is still running */
export async function whileLocked<T>(
  testbed: Testbed,
  { note, ...request }: Pick<LockRequest, 'what' | 'force'> & { readonly note: (text: string) => void },
  work: (isInUse: boolean) => Promise<T>,
): Promise<T> {
  const { runId, topology } = testbed.descriptor;
  const lock = await ClusterLock.take(testbed, request);
  try {
    const { displaced } = lock;
    if (displaced)
      note(`${topology.name}: took the lock from ${displaced.what} by ${displaced.who}, which will stop`);
    return await work(displaced !== undefined || (await isTestbedBusy(runId)));
  } finally {
    await lock.release();
  }
}
