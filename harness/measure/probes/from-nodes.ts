// Builds the series that run on workers: in a pod, or with curl (node-probes.ts) if the kubelets do not reach the API through the VIP.
import { type Description, hostsWithRole, type KubeletAccess } from '../../domain/description.ts';
import { releaseFactsOf } from '../../domain/facts.ts';
import type { ProbeDefinition } from '../../record/events.ts';

/** The request that a series sends. Its name, interval and timeout are added from its probe and from the scenario's selection. */
export type SeriesRequest = Omit<ProbeDefinition, 'name' | 'intervalMs' | 'timeoutMs'>;

/** A few workers are enough, because all workers of a cluster are set up alike. */
const MAX_PROBING_WORKERS = 3;

export function curlSeriesFromWorkers(
  topology: Description,
  capability: 'node-api' | 'pod-api',
  serverOf: (access: KubeletAccess) => string,
): readonly SeriesRequest[] {
  const series = topology.hosts.flatMap(({ name, kubeletAccess }): SeriesRequest[] => {
    if (!kubeletAccess) return [];
    const url = `${serverOf(kubeletAccess)}${releaseFactsOf(topology).readyPath}`;
    const { kubeconfig } = kubeletAccess;
    return [{ kind: 'https', url, connection: 'new', capability, host: name, from: name, kubeconfig }];
  });
  return series.slice(0, MAX_PROBING_WORKERS);
}

/** Returns one series from a pod on each worker, or no series if the address is unknown. */
export function seriesFromEachPod(
  topology: Description,
  address: string | undefined,
  seriesTo: (address: string) => SeriesRequest,
): readonly SeriesRequest[] {
  if (address === undefined) return [];
  return hostsWithRole(topology, 'node').map(({ name }) => ({
    ...seriesTo(address),
    host: name,
    from: name,
  }));
}
