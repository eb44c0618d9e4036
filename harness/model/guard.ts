// Models the on-host guard (fixtures/guard), which follows the operating rules of the reference design: it stops keepalived
// on a host whose kubelet is dead or that reaches no other host.
import { type Description, hostsWithRole } from '../domain/description.ts';
import { GUARD_ROUNDS } from '../domain/guard-rounds.ts';
import type { Damage } from './damage.ts';

/** Extra time for starting processes on a busy machine. */
const GUARD_ALLOWANCE_MS = 1_000;
/** The first failed round tries the last responding host and then all others, one second each. */
const LONGEST_ROUND_S = 2;
const { intervalS, fall, rise } = GUARD_ROUNDS;

/** Longest time from the injection until keepalived is stopped. */
export const GUARD_NOTICE_MS =
  1000 * (intervalS + LONGEST_ROUND_S + intervalS * (fall - 1)) + GUARD_ALLOWANCE_MS;

/** Longest time from healing until keepalived is started. */
export const GUARD_RETURN_MS = 1000 * (LONGEST_ROUND_S + intervalS * rise) + GUARD_ALLOWANCE_MS;

/** Why the guard stops keepalived on a control-plane node, as a clause; undefined when it does not. */
export function guardStops(topology: Description, damage: Damage, master: string): string | undefined {
  if (topology.guard !== 'on' || !damage.runs(master)) return undefined;
  const kubelet = damage.lostProcess(master, 'kubelet');
  // systemd reports a paused process as active.
  if (kubelet !== undefined && kubelet.how !== 'paused') return `kubelet on ${master} is dead`;
  const answers = (other: string): boolean =>
    damage.linked(master, other) && (damage.runs(other) || damage.isFrozen(other));
  const others = topology.hosts.filter(({ name }) => name !== master);
  if (others.length === 0 || others.some(({ name }) => answers(name))) return undefined;
  return `${master} reaches no other host`;
}

/** The damage including keepalived processes stopped by the guard. */
export function guardedDamage(topology: Description, damage: Damage): Damage {
  const stopped = hostsWithRole(topology, 'master')
    .map(({ name }) => name)
    .filter((name) => guardStops(topology, damage, name) !== undefined);
  return stopped.length === 0 ? damage : damage.stopped('keepalived', stopped);
}
