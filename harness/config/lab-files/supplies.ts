// Refuses a lab that would get a part of its design from holdfast, unless the topology allows that.
import { vipCandidateHosts } from '../../domain/description.ts';
import { hasMovingVip } from '../../domain/endpoint.ts';
import { suppliedPrograms } from '../../domain/topology/owners.ts';
import { SUPPLIES, type Supply } from '../../domain/topology/provision.ts';
import type { Topology } from '../../domain/topology/topology.ts';
import { UsageError } from '../../util/errors.ts';
import { mergeDocumentsOfKind, userKubeadmDocuments } from './kubeadm-documents.ts';

/** @throws UsageError that names everything that is missing */
export function requireAllowedSupplies(topology: Topology): void {
  const { provision } = topology;
  const supply: readonly Supply[] = topology.supply ?? (provision ? (['cluster'] as const) : SUPPLIES);
  const cluster = mergeDocumentsOfKind(userKubeadmDocuments(topology), 'ClusterConfiguration');
  // holdfast cannot add these parts to a cluster that exists.
  const isFinished = provision?.outcome?.hasLeftCluster === true;
  const needsEndpoint = Object.keys(cluster).length > 0 && (!isFinished || hasMovingVip(topology));
  const lacksEndpoint = needsEndpoint && !cluster['controlPlaneEndpoint'];
  const needed = [
    ...(provision && !isFinished ? (['cluster'] as const) : []),
    ...suppliedPrograms(topology),
    ...(lacksEndpoint ? (['endpoint'] as const) : []),
  ];
  const missing = needed.filter((part) => isFinished || !supply.includes(part));
  if (missing.length === 0) return;
  const hosts = vipCandidateHosts(topology)
    .map(({ name }) => name)
    .join(', ');
  const texts: Readonly<Record<(typeof needed)[number], string>> = {
    cluster: 'no cluster',
    keepalived: `no keepalived.conf or kube-vip on ${hosts}, so nothing holds the VIP ${topology.vip.address}`,
    balancer: `no configuration of HAProxy or nginx on ${hosts}`,
    endpoint: 'no controlPlaneEndpoint for kubeadm, so the cluster uses a single host in place of the VIP',
  };
  const found = missing.map((part) => texts[part]).join('; and ');
  const ours = `, or ask for holdfast's with supply: [${[...new Set([...supply, ...missing])].join(', ')}]`;
  throw new UsageError(provision ? `your commands left ${found}` : `your files have ${found}`, {
    hint: `add what is missing${isFinished ? '' : ours}`,
  });
}
