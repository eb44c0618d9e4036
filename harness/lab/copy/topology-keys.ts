// Returns the keys of a copy's topology that its files cannot provide.
import { flagValue } from '../../cluster/survey/manifests.ts';
import type { YamlMapping } from '../../config/kube-vip/mappings.ts';
import type { Description } from '../../domain/description.ts';
import { endpointPort } from '../../domain/facts.ts';
import type { ApiSettings } from './api-settings.ts';
import { type CopiedHost, type CopyLayout, hasExternalBalancer } from './layout.ts';
import type { CopyNotes } from './notes.ts';
import type { HostReading } from './read-host.ts';

interface TopologySource {
  readonly topology: Description;
  readonly api: ApiSettings;
  readonly layout: CopyLayout;
  readonly hosts: readonly (CopiedHost & HostReading)[];
}

export function topologyKeys(source: TopologySource, notes: CopyNotes): YamlMapping {
  const { topology, api, layout, hosts } = source;
  const needsBalancer =
    hasExternalBalancer(topology) && !hosts.some(({ roles }) => roles.includes('balancer'));
  return {
    name: `${topology.name}-copy`,
    network: layout.network,
    vip: vipKey(source, notes),
    ...(needsBalancer && { balancer: { port: endpointPort(topology) } }),
    ...externalEtcdKey(source, notes),
    dns: api.dns,
  };
}

function vipKey({ topology, layout, hosts }: TopologySource, notes: CopyNotes): unknown {
  const { by, lease } = topology.cluster.vip;
  const { address } = layout.vip;
  const hasManifest = hosts.some(({ files }) =>
    files.some(({ kind, text }) => kind === 'pod' && text.includes('kube-vip')),
  );
  if (by !== 'kube-vip' || hasManifest) return `${address}/${topology.vip.prefixLength}`;
  notes.changed(
    "kube-vip is no static pod, so the lab runs holdfast's manifest with the same times of the lease",
  );
  const { durationS: leaseDurationS, renewDeadlineS, retryPeriodS } = lease ?? {};
  return { by, address, leaseDurationS, renewDeadlineS, retryPeriodS };
}

/** The members of an external etcd run as holdfast's units, which take only the timers. */
function externalEtcdKey({ topology, hosts }: TopologySource, notes: CopyNotes): YamlMapping {
  const isLocal = hosts.some(
    ({ roles, kubeadmPods }) =>
      roles.includes('master') && kubeadmPods.some(({ pod }) => pod.name === 'etcd'),
  );
  const member = hosts.find(({ roles }) => roles.includes('etcd'));
  if (isLocal || !member) return {};
  const words = member.facts.commandLines['etcd'] ?? member.kubeadmPods[0]?.pod.words ?? [];
  const timer = (flag: string): number | undefined =>
    Number(
      flagValue({ words }, flag) ?? member.facts.variables[`ETCD_${flag.toUpperCase().replace('-', '_')}`],
    ) || undefined;
  notes.leftOut('the units and settings of the external etcd, except for its timers');
  const electionTimeoutMs = timer('election-timeout') ?? topology.cluster.timers.etcdElection?.value;
  return { etcd: { electionTimeoutMs, heartbeatIntervalMs: timer('heartbeat-interval') } };
}
