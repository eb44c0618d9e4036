// Models routers that spread clients over all control-plane nodes that announce the VIP to them (kube-vip in BGP mode).
import { type Description, hostsWithRole } from '../domain/description.ts';
import type { ClusterDamage } from './damage.ts';

interface DamagedCluster {
  readonly topology: Description;
  readonly damage: ClusterDamage;
}

/** Whether a node serves clients, or undefined if that is uncertain. */
type RoutedNodeAnswer = boolean | undefined;
type ServesClients = (master: string) => RoutedNodeAnswer;

/** Returns, for each node to which the routers send clients after they and kube-vip have reacted, whether that node serves them. */
export function answersOfRoutedNodes(
  plane: DamagedCluster,
  answers: ServesClients,
): readonly RoutedNodeAnswer[] {
  const { topology, damage } = plane;
  const isChecked = topology.cluster.balancer?.hungMs !== 'never';
  return hostsWithRole(topology, 'master').flatMap(({ name }): readonly RoutedNodeAnswer[] => {
    const answer = answers(name);
    if (!announcesVip(plane, name) || (isChecked && answer === false)) return [];
    // If the observer cannot reach the node directly, the routers still may, so the answer is uncertain.
    return [damage.linked(topology.observer.name, name) ? answer : undefined];
  });
}

/** Returns how long the routers may keep sending clients to a node that does not serve. */
export function reroutingTimeMs(plane: DamagedCluster, answers: ServesClients): number {
  const { noticeMs = 'never', hungMs = 'never' } = plane.topology.cluster.balancer ?? {};
  const times = hostsWithRole(plane.topology, 'master').map(({ name }) => {
    if (!announcesVip(plane, name)) return noticeMs === 'never' ? Infinity : noticeMs;
    // Without a health check the node is never withdrawn, so the outcome stays uncertain and has no transition time.
    return answers(name) === true || hungMs === 'never' ? 0 : hungMs;
  });
  return Math.max(...times);
}

/** Whether the host announces the VIP: kube-vip runs there, and at least one other host can reach it. */
function announcesVip({ topology, damage }: DamagedCluster, host: string): boolean {
  const others = [topology.observer, ...topology.hosts].filter(({ name }) => name !== host);
  return damage.runsProcess(host, 'kube-vip') && others.some(({ name }) => damage.linked(name, host));
}
