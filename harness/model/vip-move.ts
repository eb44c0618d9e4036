// Predicts whether the VIP moves under a fault, where to, and how long that takes.
import type { KubeVipLease } from '../domain/description.ts';
import { endpointHostOf, hasLoopbackEndpoint } from '../domain/endpoint.ts';
import { hasVipHolder, vipHolderLease } from '../domain/facts.ts';
import { limitTerm, type TimeLimitTerms } from './time-limit.ts';
import { type ControlPlaneState, maxDatastoreElectionMs } from './control-plane.ts';
import { predictVrrpFailover, latestTakeoverTerms, describeTakeoverTrigger } from './vrrp-failover.ts';
import { leaseTakeoverLimit } from './lease-election.ts';

interface PredictedVipMove {
  /** The terms of the longest time from the injection until the VIP has moved. */
  readonly terms: TimeLimitTerms;
  /** Whether there is a time during the move in which no host holds the VIP. */
  readonly leavesGap: boolean;
  readonly because: string;
}

export function predictVipMove(plane: ControlPlaneState): PredictedVipMove {
  const stays = (because: string): PredictedVipMove => ({ terms: [], leavesGap: false, because });
  const only = endpointHostOf(plane.topology);
  if (only) return stays(`clients reach the API only through ${only.name}`);
  if (hasLoopbackEndpoint(plane.topology)) return stays('each node reaches the API through its own balancer');
  if (!hasVipHolder(plane.topology)) {
    return stays(
      plane.topology.cluster.vip.bgp
        ? 'routers send clients to control-plane nodes that announce the VIP'
        : 'clients reach the API through a load balancer, which may choose any control-plane node',
    );
  }
  const lease = vipHolderLease(plane.topology);
  if (lease) return predictLeaseMove(plane, lease) ?? stays('the VIP does not move');
  const departure = predictVrrpFailover(plane);
  if (!departure) {
    const isHeld = plane.vip.some(({ holders }) => holders.length > 0);
    return stays(isHeld ? 'the VIP does not move' : 'no other host takes over the VIP');
  }
  const to = departure.takers.map(({ host }) => host).join(' or ');
  const mayStay = plane.vip.some(({ masters }) => masters.join() === departure.holder);
  return {
    terms: latestTakeoverTerms(departure),
    // A holder that only lowers its priority keeps the VIP until it hears a better master, so there is no gap. Neither is there a gap if
    // the old holder never loses the VIP.
    leavesGap:
      departure.kind !== 'priority-drop' &&
      plane.vip.some(({ holders }) => holders.length > 0 && !holders.includes(departure.holder)),
    because: `the VIP ${mayStay ? 'may move' : 'moves'} to ${to} ${describeTakeoverTrigger(departure)}`,
  };
}

/** Predicts the move of the VIP as clients notice it. A host that they cannot reach may take the VIP without affecting them. */
export function vipMoveSeenByClients(plane: ControlPlaneState): PredictedVipMove {
  const { vip, holder, damage, topology } = plane;
  const move = predictVipMove(plane);
  const isUnnoticed = vip.every(({ holders }) => {
    const [first, second] = holders.filter((host) => damage.linked(topology.observer.name, host));
    return first !== undefined && first === holder && second === undefined;
  });
  return isUnnoticed && move.terms.length > 0
    ? { terms: [], leavesGap: false, because: 'the VIP stays on the only holder that clients reach' }
    : move;
}

/** Returns undefined if the holder keeps its lease. */
function predictLeaseMove(plane: ControlPlaneState, lease: KubeVipLease): PredictedVipMove | undefined {
  const { vip, holder = '' } = plane;
  const others = [...new Set(vip.flatMap(({ masters }) => masters))].filter((host) => host !== holder);
  const isLost = vip.some(({ masters }) => !masters.includes(holder));
  if (!isLost) return undefined;
  return {
    terms: lease.isGuess
      ? limitTerm('unknown lease', Infinity)
      : leaseTakeoverLimit(lease, maxDatastoreElectionMs(plane)).terms,
    leavesGap: vip.some(({ holders }) => !holders.includes(holder)),
    because:
      others.length === 0
        ? `no control-plane node can renew the lease ${lease.name}, so none holds the VIP`
        : `the lease ${lease.name} expires, and the VIP moves to ${others.join(' or ')}`,
  };
}
