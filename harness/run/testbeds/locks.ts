// How `heal`, `down` and the cleanup of a run respect the lock that another process has on a cluster.
import {
  ClusterInUseError,
  ClusterLock,
  type LockRequest,
  whoUses,
} from '../../cluster/lock/cluster-lock.ts';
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

/** Cleans up under the own lock, or under a new one if that is lost. If another process has the lock, the objects are no longer ours. */
export async function ifUnused(
  testbed: Testbed,
  own: ClusterLock,
  cleanUp: () => Promise<void>,
): Promise<void> {
  if (await own.renew()) return cleanUp();
  try {
    await whileLocked(testbed, { what: 'the cleanup of a run', note: () => undefined }, cleanUp);
  } catch (thrown) {
    if (!(thrown instanceof ClusterInUseError)) throw thrown;
  }
}
