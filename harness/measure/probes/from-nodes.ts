// The series that workers sample themselves: in a pod, or with curl (node-probes.ts) if their kubelets have a way of their own to the API.
import { type Description, hostsWithRole, type KubeletAccess } from '../../domain/description.ts';
import { releaseOf } from '../../domain/facts.ts';
import type { ProbeDefinition } from '../../record/events.ts';

/** What a series requests; its name and cadence come from its probe and the selection. */
export type SeriesRequest = Omit<ProbeDefinition, 'name' | 'intervalMs' | 'timeoutMs'>;

/** All workers of a cluster are set up alike. */
const MOST_NODES = 3;

export function fromNodes(
  topology: Description,
  capability: 'node-api' | 'pod-api',
  serverOf: (access: KubeletAccess) => string,
): readonly SeriesRequest[] {
  const series = topology.hosts.flatMap(({ name, kubeletAccess }): SeriesRequest[] => {
    if (!kubeletAccess) return [];
    const url = `${serverOf(kubeletAccess)}${releaseOf(topology).readyPath}`;
    const { kubeconfig } = kubeletAccess;
    return [{ kind: 'https', url, connection: 'new', capability, host: name, from: name, kubeconfig }];
  });
  return series.slice(0, MOST_NODES);
}

/** No series without the address that they request. */
export function fromEachPod(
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
