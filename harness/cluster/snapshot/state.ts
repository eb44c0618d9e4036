// Reads the current state of a control plane through its hosts, without changing anything.
import { releaseOf } from '../../domain/facts.ts';
import type { Apiserver, Section, ClusterState } from '../../domain/snapshot.ts';
import { asError } from '../../util/errors.ts';
import type { Cluster } from '../cluster.ts';
import { readEtcdMembers } from './etcd.ts';
import { readHolders } from './holders.ts';
import { AWAY, hostsOf } from './hosts.ts';

/**
 * Never rejects: a section that cannot be read contains the reason instead.
 * @param downHosts hosts that a fault has powered off or frozen, which are skipped to avoid waiting for a timeout
 */
export async function readState(cluster: Cluster, away: readonly string[] = []): Promise<ClusterState> {
  const hosts = hostsOf(cluster.testbed, away);
  const [etcd, apiservers, holders] = await Promise.all([
    section(readEtcdMembers(hosts)),
    section(readApiservers(cluster, away)),
    section(readHolders(hosts)),
  ]);
  return { etcd, apiservers, holders };
}

function section<T>(reading: Promise<T>): Promise<Section<T>> {
  return reading.catch((thrown: unknown) => ({ unread: asError(thrown).message }));
}

function readApiservers({ clients, topology }: Cluster, away: readonly string[]): Promise<Apiserver[]> {
  const { readyPath } = releaseOf(topology);
  return Promise.all(
    clients.map(async ({ host, client }): Promise<Apiserver> => {
      if (away.includes(host)) return { host, health: { unread: AWAY } };
      try {
        const { status } = await client.request('GET', readyPath);
        return { host, health: status === 200 ? 'healthy' : { broken: `is not ready (HTTP ${status})` } };
      } catch {
        return { host, health: { broken: 'does not answer' } };
      }
    }),
  );
}
