// Chooses the node through which connections reach a Service. That node is holdfast's choice, so a fault on it should cost the client as
// little as possible.
import { type Description, type HostPlan, hostsWithRole } from '../../../domain/description.ts';
import { damageFromFaults } from '../../../model/damage.ts';
import type { FaultPrepared } from '../../../record/events.ts';

export type GatewayFault = Pick<FaultPrepared, 'target' | 'effect'>;

/**
 * Returns the node for a Service without open connections. Without faults, that is always the last control-plane node: it has no pods of an
 * application, and is the last to get the VIP.
 */
export function bestGateway(topology: Description, faults: readonly GatewayFault[]): HostPlan | undefined {
  const [masters, workers] = [hostsWithRole(topology, 'master'), hostsWithRole(topology, 'node')];
  const reach = ({ name }: HostPlan): number => reachedWorkers(topology, faults, name);
  const isHit = ({ name }: HostPlan): number => Number(isTarget(faults, name));
  return [...masters.toReversed(), ...workers.toReversed()].toSorted(
    (one, other) => reach(other) - reach(one) || isHit(one) - isHit(other),
  )[0];
}

export function isTarget(faults: readonly GatewayFault[], host: string): boolean {
  return faults.some(({ target }) => target.split(',').includes(host));
}

/** Whether no packet gets through this node to any pod. The kernel of a frozen host in a container still forwards packets. */
export function isPathLost(topology: Description, faults: readonly GatewayFault[], gateway: string): boolean {
  return reachedWorkers(topology, faults, gateway) === 0;
}

export function isSwitchedOff(faults: readonly GatewayFault[], host: string): boolean {
  return faults.some(({ effect }) => effect?.hostsDown?.includes(host));
}

function reachedWorkers(topology: Description, faults: readonly GatewayFault[], gateway: string): number {
  const damage = damageFromFaults(...faults);
  if (isSwitchedOff(faults, gateway) || !damage.linked(topology.observer.name, gateway)) return 0;
  const workers = hostsWithRole(topology, 'node');
  return (workers.length > 0 ? workers : hostsWithRole(topology, 'master')).filter(({ name }) =>
    damage.linked(gateway, name),
  ).length;
}
