// Reads the current state of a running cluster, so that a preview refuses the same faults that a run would refuse now.
import { type Cluster, publicCluster } from '../cluster/cluster.ts';
import { whoUses } from '../cluster/lock/cluster-lock.ts';
import { readPods } from '../cluster/pods/read.ts';
import { readState } from '../cluster/snapshot/state.ts';
import { whyUnhealthy } from '../scenario/safeguard.ts';
import { needsConsent } from '../scenario/safety/policy.ts';
import type { Present } from './scenario-preview.ts';

/** Changes nothing. Only an attached cluster is refused for being in use: if a lab is in use, a run builds another lab. */
export async function presentOf(cluster: Cluster): Promise<Present> {
  const { testbed } = cluster;
  const [snapshot, pods, inUse, unhealthy] = await Promise.all([
    readState(cluster),
    readPods(cluster.patient),
    needsConsent(testbed.descriptor) ? whoUses(testbed) : undefined,
    whyUnhealthy(cluster),
  ]);
  const reason = inUse?.message ?? unhealthy;
  return {
    cluster: publicCluster(cluster),
    snapshot,
    pods,
    refusals: reason === undefined ? [] : [{ reason, isOfState: true }],
  };
}
