// Reads the current state of a control plane through its hosts, without changing anything.
import { releaseFactsOf } from '../../domain/facts.ts';
import type { ApiserverHealth, SnapshotSection, ClusterState } from '../../domain/snapshot.ts';
import { asError } from '../../util/errors.ts';
import type { Cluster } from '../cluster.ts';
import { isRequestTimeout } from '../inspection/apiserver-checks.ts';
import { readEtcdMembers } from './etcd.ts';
import { readVipCandidateStates } from './holders.ts';
import { HOST_DOWN_BY_FAULT_REASON, createHostScriptRunner } from './hosts.ts';

/**
 * Never rejects: a section that cannot be read contains the reason instead.
 * @param downHosts hosts that a fault has powered off or frozen, which are skipped to avoid waiting for a timeout
 */
export async function readControlPlaneState(
  cluster: Cluster,
  downHosts: readonly string[] = [],
): Promise<ClusterState> {
  const hosts = createHostScriptRunner(cluster.testbed, downHosts);
  const [etcd, apiservers, holders] = await Promise.all([
    catchAsUnread(readEtcdMembers(hosts)),
    catchAsUnread(readApiserverHealth(cluster, downHosts)),
    catchAsUnread(readVipCandidateStates(hosts)),
  ]);
  return { etcd, apiservers, holders };
}

function catchAsUnread<T>(reading: Promise<T>): Promise<SnapshotSection<T>> {
  return reading.catch((thrown: unknown) => ({ unread: asError(thrown).message }));
}

function readApiserverHealth(
  { clients, topology }: Cluster,
  downHosts: readonly string[],
): Promise<ApiserverHealth[]> {
  const { readyPath } = releaseFactsOf(topology);
  return Promise.all(
    clients.map(async ({ host, client }): Promise<ApiserverHealth> => {
      if (downHosts.includes(host)) return { host, health: { unread: HOST_DOWN_BY_FAULT_REASON } };
      try {
        const { status } = await client.request('GET', readyPath);
        return { host, health: status === 200 ? 'healthy' : { broken: `is not ready (HTTP ${status})` } };
      } catch (thrown) {
        const cause = isRequestTimeout(thrown) && ({ cause: 'timeout' } as const);
        return { host, health: { broken: 'does not answer', ...cause } };
      }
    }),
  );
}
