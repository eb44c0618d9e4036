// Models the guard (fixtures/guard), which follows the operating rules of the reference design: it stops keepalived on a host whose kubelet
// is dead or that reaches no other host.
import { type Description, hostsWithRole } from '../domain/description.ts';
import { GUARD_TIMING } from '../domain/guard-rounds.ts';
import type { ClusterDamage } from './damage.ts';

/** Extra time for starting processes on a busy machine. */
const GUARD_ALLOWANCE_MS = 1_000;
/** The first failed round takes longest: it tries the host that last responded and then all other hosts, for one second each. */
const LONGEST_GUARD_ROUND_S = 2;
const { intervalS, fall, rise } = GUARD_TIMING;

/** The longest time from the injection until the guard stops keepalived. */
export const GUARD_STOP_DELAY_MS =
  1000 * (intervalS + LONGEST_GUARD_ROUND_S + intervalS * (fall - 1)) + GUARD_ALLOWANCE_MS;

/** The longest time from healing until the guard starts keepalived again. */
export const GUARD_RESTART_DELAY_MS = 1000 * (LONGEST_GUARD_ROUND_S + intervalS * rise) + GUARD_ALLOWANCE_MS;

/** Returns a clause that says why the guard stops keepalived on a control-plane node, or undefined if the guard does nothing. */
export function whyGuardStopsKeepalived(
  topology: Description,
  damage: ClusterDamage,
  master: string,
): string | undefined {
  if (topology.guard !== 'on' || !damage.runs(master)) return undefined;
  const kubelet = damage.lostProcess(master, 'kubelet');
  // The guard does not notice a paused kubelet, because systemd reports a paused process as active.
  if (kubelet !== undefined && kubelet.how !== 'paused') return `kubelet on ${master} is dead`;
  const answers = (other: string): boolean =>
    damage.linked(master, other) && (damage.runs(other) || damage.isFrozen(other));
  const others = topology.hosts.filter(({ name }) => name !== master);
  if (others.length === 0 || others.some(({ name }) => answers(name))) return undefined;
  return `${master} reaches no other host`;
}

/** Returns the damage after the guards have stopped keepalived on the affected hosts. */
export function damageAfterGuardsReact(topology: Description, damage: ClusterDamage): ClusterDamage {
  const stopped = hostsWithRole(topology, 'master')
    .map(({ name }) => name)
    .filter((name) => whyGuardStopsKeepalived(topology, damage, name) !== undefined);
  return stopped.length === 0 ? damage : damage.stopped('keepalived', stopped);
}
