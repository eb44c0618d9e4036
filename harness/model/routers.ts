// Models routers that spread clients over all control-plane nodes which announce the VIP to them (kube-vip in BGP mode).
import { type Description, hostsWithRole } from '../domain/description.ts';
import type { Damage } from './damage.ts';

interface Plane {
  readonly topology: Description;
  readonly damage: Damage;
}

/** undefined: uncertain. */
type Answer = boolean | undefined;
type Answers = (master: string) => Answer;

/** Answers of the nodes to which routers send clients once they and kube-vip have reacted. */
export function routedAnswers(plane: Plane, answers: Answers): readonly Answer[] {
  const { topology, damage } = plane;
  const isChecked = topology.cluster.balancer?.hungMs !== 'never';
  return hostsWithRole(topology, 'master').flatMap(({ name }): readonly Answer[] => {
    const answer = answers(name);
    if (!announces(plane, name) || (isChecked && answer === false)) return [];
    // The routers may reach it.
    return [damage.linked(topology.observer.name, name) ? answer : undefined];
  });
}

/** How long clients may still be sent to a node that does not serve. */
export function reroutedMs(plane: Plane, answers: Answers): number {
  const { noticeMs = 'never', hungMs = 'never' } = plane.topology.cluster.balancer ?? {};
  const times = hostsWithRole(plane.topology, 'master').map(({ name }) => {
    if (!announces(plane, name)) return noticeMs === 'never' ? Infinity : noticeMs;
    // Without a health check, the outcome stays uncertain.
    return answers(name) === true || hungMs === 'never' ? 0 : hungMs;
  });
  return Math.max(...times);
}

/** Whether kube-vip runs, and anything reaches its host. */
function announces({ topology, damage }: Plane, host: string): boolean {
  const others = [topology.observer, ...topology.hosts].filter(({ name }) => name !== host);
  return damage.runsProcess(host, 'kube-vip') && others.some(({ name }) => damage.linked(name, host));
}
