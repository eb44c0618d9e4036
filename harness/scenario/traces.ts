// Removes what a run leaves in the API of an attached cluster.
import type { Lab } from '../hosts/provider.ts';
import { dismantleLedger } from '../probes/workload/ledger.ts';
import { waitFor } from '../util/wait.ts';

/** Kubernetes deletes the records one by one, and a scenario of ten minutes writes 3,000. */
const REMOVAL_TIMEOUT_MS = 180_000;

/**
 * Idempotent.
 * @throws if the cluster is unreachable or the deletion takes too long
 */
export async function removeTraces(lab: Lab): Promise<void> {
  // Loaded on demand, because the Kubernetes client is slow to load.
  const { Cluster } = await import('../cluster/cluster.ts');
  const cluster = await Cluster.attach(lab);
  try {
    const limit = { timeoutMs: REMOVAL_TIMEOUT_MS, intervalMs: 500 };
    await waitFor('removal of the namespace holdfast', limit, async () =>
      (await dismantleLedger(cluster.request.bind(cluster)))
        ? { done: undefined }
        : { missing: 'it still exists' },
    );
  } finally {
    cluster.close();
  }
}
