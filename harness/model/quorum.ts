// Models etcd's quorum under a fault.
// https://etcd.io/docs/v3.4/faq/ ("Why an odd number of cluster members?"); raft, section 5.2 and 5.3.
import { quorumOf } from '../domain/quorum.ts';
import type { ClusterDamage } from './damage.ts';

export interface EtcdQuorumState {
  readonly members: readonly string[];
  readonly needed: number;
  /** The members whose etcd process is running. */
  readonly alive: readonly string[];
  /**
   * The state of the quorum:
   * - kept: etcd certainly has a leader
   * - possible: a member could lead, but partial or one-way links may prevent its election
   * - lost: no member can reach a quorum
   */
  readonly state: 'kept' | 'possible' | 'lost';
  /** The members that may be the leader after the damage. */
  readonly leaders: readonly string[];
  /** The members that can serve, because they can exchange messages with a possible leader. */
  readonly serving: readonly string[];
  /** Set if the leader may be an impaired member. That affects every read and write, whichever member receives it. */
  readonly mayHaveImpairedLeader?: true;
}

/**
 * A leader must exchange messages in both directions with a quorum, itself included. etcd always enables CheckQuorum, so a leader that
 * hears from no quorum for an election timeout steps down.
 * @param leader the leader before the damage. If it is absent, any member may have been the leader.
 */
export function predictEtcdQuorum(
  members: readonly string[],
  damage: ClusterDamage,
  leader?: string,
): EtcdQuorumState {
  // An empty list means that all members run on hosts that holdfast does not know, so no fault affects them.
  if (members.length === 0) return { members, needed: 0, alive: [], state: 'kept', leaders: [], serving: [] };
  const needed = quorumOf(members.length);
  const alive = members.filter((member) => damage.runsProcess(member, 'etcd'));
  const peersOf = (member: string): string[] => alive.filter((other) => damage.linked(member, other));
  const leaders = alive.filter((member) => peersOf(member).length >= needed);
  const serving = alive.filter((member) => leaders.some((leader) => damage.linked(member, leader)));
  const state = isCleanPartition(alive, damage) ? 'kept' : 'possible';
  const possible = leaders.filter((member) => member === leader || !leaders.includes(leader ?? ''));
  const isImpaired = possible.some((member) => damage.impairment(member) !== undefined);
  return {
    members,
    needed,
    alive,
    state: leaders.length === 0 ? 'lost' : state,
    leaders: possible,
    serving,
    ...(isImpaired && { mayHaveImpairedLeader: true }),
  };
}

/** Whether the members form groups that are fully connected internally and fully separated from each other. */
function isCleanPartition(members: readonly string[], damage: ClusterDamage): boolean {
  const groupOf = (member: string): string =>
    members.filter((other) => damage.linked(member, other)).join(' ');
  return members.every((one) =>
    members.every((other) =>
      damage.linked(one, other)
        ? groupOf(one) === groupOf(other)
        : !damage.hears(one, other, 'all') && !damage.hears(other, one, 'all'),
    ),
  );
}

/** Returns a text such as "2 etcd members need 2 for quorum; 10-10-103-96.node is down, 1 is left". */
export function describeQuorum(quorum: EtcdQuorumState): string {
  return quorumClauses(quorum).join('; ');
}

/** Returns the rule for the quorum, and then the state of the members. */
export function quorumClauses({
  members,
  needed,
  alive,
  state,
  serving,
}: EtcdQuorumState): readonly string[] {
  if (members.length === 0) return ['etcd runs on other hosts, which the fault does not affect'];
  const rule = `${members.length} etcd member${members.length === 1 ? ' needs' : 's need'} ${needed} for quorum`;
  const lost = members.filter((member) => !alive.includes(member));
  const down = lost.length > 0 ? `${lost.join(' and ')} ${areOrIs(lost.length)} down, ` : '';
  const left = down === '' ? 'all are running' : `${down}${alive.length} ${areOrIs(alive.length)} left`;
  if (alive.length < needed) return [rule, left];
  if (state === 'lost') return [rule, `${left}, but none can reach a quorum`];
  if (state === 'possible') {
    return [rule, `${left}, but partial or one-way links may prevent the election of a leader`];
  }
  return serving.length < alive.length
    ? [rule, `${left}, but only ${serving.join(' and ')} can reach a leader`]
    : [rule, left];
}

function areOrIs(number: number): string {
  return number === 1 ? 'is' : 'are';
}
