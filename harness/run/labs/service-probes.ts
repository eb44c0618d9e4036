// Support for the user's probes of Services in a lab. The observer is outside the cluster, so these probes run in the probe pod of each
// worker.
import type { Cluster } from '../../cluster/cluster.ts';
import type { Testbed } from '../../hosts/provider.ts';
import { hostsWithRole } from '../../domain/description.ts';
import type { ProbeDefinition } from '../../record/events.ts';
import { UsageError } from '../../util/errors.ts';
import { withCluster } from '../testbeds/find.ts';

/** Captures the scheme, the Service and the namespace of a URL such as http://checkout.shop.svc:8080/health. */
const SERVICE_URL_PATTERN = /^(\w+:\/\/)([a-z0-9-]+)\.([a-z0-9-]+)\.svc(?:\.cluster\.local)?(?=[:/?]|$)/;

/**
 * Replaces each probe of a Service with one probe per worker.
 * @throws UsageError if the Service does not exist
 */
export async function expandServiceProbes(
  testbed: Testbed,
  probes: readonly ProbeDefinition[],
): Promise<readonly ProbeDefinition[]> {
  const { isLab } = testbed.descriptor.topology.cluster;
  if (!isLab || !probes.some(({ url }) => SERVICE_URL_PATTERN.test(url))) return probes;
  return withCluster(testbed, async (cluster) =>
    (await Promise.all(probes.map((probe) => probesPerWorker(probe, cluster)))).flat(),
  );
}

export async function probesPerWorker(
  probe: ProbeDefinition,
  cluster: Pick<Cluster, 'topology' | 'serviceAddress'>,
): Promise<readonly ProbeDefinition[]> {
  const [origin, scheme = '', service = '', namespace = ''] = SERVICE_URL_PATTERN.exec(probe.url) ?? [];
  if (origin === undefined) return [probe];
  const refusal = (what: string, hint: string): UsageError =>
    new UsageError(`probe ${probe.name}: ${what}`, { hint });
  const workers = hostsWithRole(cluster.topology, 'node');
  if (workers.length === 0)
    throw refusal('a Service is probed from workers, and the lab has none', 'add a host with the role node');
  const address = await cluster.serviceAddress(namespace, service);
  if (!address || address === 'None')
    throw refusal(
      `the lab has no Service ${service} with a cluster IP in the namespace ${namespace}`,
      'add it to application.manifests in the topology (docs/application.md), or correct the URL',
    );
  return workers.map(({ name: from }) => ({
    ...probe,
    name: `${probe.name}-${from}`,
    partOf: probe.name,
    from,
    url: probe.url.replace(origin, `${scheme}${address}`),
    ...(probe.kind === 'https' && { serverName: origin.slice(scheme.length) }),
  }));
}
