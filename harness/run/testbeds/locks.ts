// Makes `heal`, `down` and the cleanup of a run respect a cluster lock that another process holds.
import {
  ClusterInUseError,
  ClusterLock,
  type LockRequest,
  checkClusterInUse,
} from '../../cluster/lock/cluster-lock.ts';
import type { Testbed } from '../../hosts/provider.ts';
import { type FoundTestbed, withTestbed } from './find.ts';
import { isTestbedBusy } from './leases.ts';

/**
 * A testbed that cannot be opened passes this check, because the command reports that error later.
 * @throws UsageError that names the run that holds the lock
 */
export async function requireTestbedsUnlocked(testbeds: readonly FoundTestbed[]): Promise<void> {
  const found = await Promise.all(
    testbeds.map((one) => withTestbed(one, checkClusterInUse).catch(() => undefined)),
  );
  const refusal = found.find((one) => one !== undefined);
  if (refusal) throw refusal;
}

/**
 * Holds the cluster lock during `work`, so that no run can start.
 * @param work receives whether another process that uses the cluster is still running
 */
export async function withClusterLock<T>(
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

/**
 * Runs the cleanup under the run's own lock, or under a new lock if the run has lost its own. If another process holds the lock, the
 * cleanup is skipped, because that process now uses the objects.
 */
export async function cleanUpUnlessTakenOver(
  testbed: Testbed,
  own: ClusterLock,
  cleanUp: () => Promise<void>,
): Promise<void> {
  if (await own.renew()) return cleanUp();
  try {
    await withClusterLock(testbed, { what: 'the cleanup of a run', note: () => undefined }, cleanUp);
  } catch (thrown) {
    if (!(thrown instanceof ClusterInUseError)) throw thrown;
  }
}
