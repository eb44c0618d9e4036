// What the design promises for the loss of each single host, regardless of which scenarios ran.
import { hostsWithRole } from '../domain/description.ts';
import { endpointHostOf } from '../domain/endpoint.ts';
import { hasVipHolder, hasVrrp } from '../domain/facts.ts';
import type { SnapshotWithDesign } from '../domain/snapshot.ts';
import { electVrrpMaster, type VrrpInstance } from '../domain/vrrp.ts';
import { impact } from './impact.ts';
import type { SingleLossPromise } from './schema.ts';

/** Losses with an uncertain outcome are left out. Returns undefined if keepalived manages the VIP and its configuration was not read. */
export function predictSingleLosses(
  cluster: SnapshotWithDesign,
  instances: readonly VrrpInstance[],
): SingleLossPromise[] | undefined {
  const { design: topology } = cluster;
  if (hasVrrp(topology) && instances.length === 0) return undefined;
  const masters = hostsWithRole(topology, 'master');
  const preferred = hasVipHolder(topology)
    ? electVrrpMaster(instances)?.host
    : endpointHostOf(topology)?.name;
  // A separate balancer host has no apiserver to lose.
  const holder = (masters.find(({ name }) => name === preferred) ?? masters[0])?.name;
  const hosts = topology.hosts.filter(({ roles }) => roles.some((role) => role !== 'node'));
  const losses = [
    ...hosts.map(({ name: host }) => ({ lost: 'host', host }) as const),
    ...(holder === undefined ? [] : [{ lost: 'apiserver', host: holder } as const]),
  ];
  return losses.flatMap(({ lost, host }) => {
    const effect =
      lost === 'host'
        ? { hostsDown: [host] }
        : ({ processesDown: [{ host, process: 'kube-apiserver' }] } as const);
    const [writes] = impact({ ...cluster, vrrp: instances }, [effect], ['api-write']);
    if (writes?.works === undefined) return [];
    return {
      lost,
      host,
      withinMs: writes.works ? writes.transitionMs : undefined,
      reason: writes.because,
      mainReason: writes.clauses?.[0],
    };
  });
}
