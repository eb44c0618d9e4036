// Reads the current state of a running cluster, so that a preview refuses the same faults that a run would refuse now.
import { type Cluster, asPublicCluster } from '../cluster/cluster.ts';
import { checkClusterInUse } from '../cluster/lock/cluster-lock.ts';
import { readPods } from '../cluster/pods/read.ts';
import { readControlPlaneState } from '../cluster/snapshot/state.ts';
import { whyUnhealthy } from '../scenario/safeguard.ts';
import { needsConsent } from '../scenario/safety/policy.ts';
import type { LiveClusterState } from './scenario-preview.ts';

/** Changes nothing. Only an attached cluster is refused for being in use: if a lab is in use, a run builds another lab. */
export async function readLiveClusterState(cluster: Cluster): Promise<LiveClusterState> {
  const { testbed } = cluster;
  const [snapshot, pods, inUse, unhealthy] = await Promise.all([
    readControlPlaneState(cluster),
    readPods(cluster.patient),
    needsConsent(testbed.descriptor) ? checkClusterInUse(testbed) : undefined,
    whyUnhealthy(cluster),
  ]);
  const reason = inUse?.message ?? unhealthy;
  return {
    cluster: asPublicCluster(cluster),
    snapshot,
    pods,
    refusals: reason === undefined ? [] : [{ reason, isOfState: true }],
  };
}
