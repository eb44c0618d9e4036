// Predicts who waits for a host that has gone silent. A process that dies closes its connections, so its peers reconnect immediately. A host
// without power or network closes nothing, and each peer waits for its own timer.
import { hostsWithRole } from '../domain/description.ts';
import { endpointHostOf } from '../domain/endpoint.ts';
import { clusterTimerOf, etcdHostsUsedBy, hasVipHolder } from '../domain/facts.ts';
import { formatDuration } from '../util/text.ts';
import {
  type CapabilityOutcome,
  type ControlPlaneState,
  createOutcome,
  lostBalancerOn,
} from './control-plane.ts';
import { slowestTerms, sumOfTermsMs } from './time-limit.ts';
import { DEAD_CONNECTION_TIMEOUT_TERMS, KUBELET_HEARTBEAT_INTERVAL_MS } from './timers.ts';
import { vipMoveSeenByClients } from './vip-move.ts';

/** The capability of clients that keep one HTTP/2 connection for everything, such as kubelet, kube-proxy and controllers. */
export const OPEN_CONNECTIONS_CAPABILITY = 'open-connections';

/** Whether the program neither answers a peer nor closes that peer's connections. */
function isSilent(
  { damage }: ControlPlaneState,
  { host, peer }: { readonly host: string; readonly peer: string },
  program: 'etcd' | 'kube-apiserver',
): boolean {
  return (
    !damage.runs(host) || !damage.linked(peer, host) || damage.lostProcess(host, program)?.how === 'paused'
  );
}

export interface SilentMemberUse {
  /** The hosts whose apiservers serve, but also send requests to a silent member. */
  readonly apiservers: readonly string[];
  readonly members: readonly string[];
}

/** Returns undefined if no serving apiserver uses a silent etcd member. An etcd client spreads its requests over all members that it is given. */
export function silentMembersInUse(plane: ControlPlaneState): SilentMemberUse | undefined {
  const { topology, quorum, serves } = plane;
  const uses = hostsWithRole(topology, 'master').flatMap(({ name: peer }) =>
    (serves(peer) === true ? (etcdHostsUsedBy(topology, peer) ?? quorum.members) : [])
      .filter((host) => isSilent(plane, { host, peer }, 'etcd'))
      .map((host) => ({ host, peer })),
  );
  if (uses.length === 0) return undefined;
  return {
    apiservers: [...new Set(uses.map(({ peer }) => peer))],
    members: [...new Set(uses.map(({ host }) => host))],
  };
}

export function describeSilentMemberUse(plane: ControlPlaneState): readonly string[] {
  const members = silentMembersInUse(plane)?.members.join(' and ');
  return members === undefined
    ? []
    : [`apiservers keep sending some requests to the silent etcd member on ${members}`];
}

/**
 * Predicts how long a client waits that only notices a dead connection by its HTTP/2 ping. The probes give up a connection after one
 * timeout, so this prediction is no limit of a run.
 * @param api the outcome for clients that connect again
 */
export function openConnectionsOutcome(plane: ControlPlaneState, api: CapabilityOutcome): CapabilityOutcome {
  if (api.works === false) return api;
  const reason = whySessionsHang(plane) ?? whyConnectionsToVipDie(plane);
  if (reason === undefined) return api;
  return createOutcome(api.works, reason, slowestTerms(api.terms, DEAD_CONNECTION_TIMEOUT_TERMS));
}

/** The new holder resets such a connection, but only when the client sends something. kubelet's next heartbeat does, but a watch does not. */
function whyConnectionsToVipDie(plane: ControlPlaneState): string | undefined {
  const { topology, damage, holder } = plane;
  if (holder === undefined || vipMoveSeenByClients(plane).terms.length === 0) return undefined;
  const server = topology.cluster.balancer
    ? lostBalancerOn(topology, damage, holder)
    : damage.lostProcess(holder, 'kube-apiserver');
  const hasClosed = server && server.how !== 'paused' && damage.runs(holder);
  return hasClosed
    ? undefined
    : `${holder} loses the VIP without closing its connections, so watches miss changes`;
}

/** An unknown load balancer may keep its sessions too. */
function whySessionsHang(plane: ControlPlaneState): string | undefined {
  const { topology } = plane;
  const { balancer } = topology.cluster;
  if (balancer ? !balancer.keepsSessions : hasVipHolder(topology) || endpointHostOf(topology))
    return undefined;
  const silent = hostsWithRole(topology, 'master')
    .map(({ name }) => name)
    .filter((host) => isSilent(plane, { host, peer: topology.observer.name }, 'kube-apiserver'));
  if (silent.length === 0) return undefined;
  const hanging = `the load balancer ${balancer ? 'keeps' : 'may keep'} its sessions to ${silent.join(' and ')}`;
  const gapMs = KUBELET_HEARTBEAT_INTERVAL_MS + sumOfTermsMs(DEAD_CONNECTION_TIMEOUT_TERMS);
  return gapMs > (clusterTimerOf(topology, 'nodeGrace')?.value ?? 0)
    ? `${hanging}, so heartbeats of healthy nodes can stop for ${formatDuration(gapMs)}, and those nodes may become NotReady`
    : hanging;
}
