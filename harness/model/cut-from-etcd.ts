// Finds the apiservers that may lose etcd because a network link is cut, although all programs keep running.
import { hostsWithRole } from '../domain/description.ts';
import { etcdMembersOf } from '../domain/facts.ts';
import { ETCD_PEER_PORT, ETCD_PORT } from '../domain/ports.ts';
import { type DescribedSnapshot, ifRead } from '../domain/snapshot.ts';
import type { FaultEffect } from '../record/events.ts';
import { type Damage, damageOf } from './damage.ts';
import { presentDamage } from './present-damage.ts';
import { etcdQuorum } from './quorum.ts';

/**
 * Returns the running etcd members that are cut off from a possible leader. Such a member cannot serve, and with pre-vote it cannot replace
 * the leader either. A leader that is cut off from its quorum steps down and becomes such a member itself
 * (test/fixtures/runs/cases/holder-cut-from-etcd-leader.jsonl.gz).
 */
export function membersCutFromLeader(
  snapshot: DescribedSnapshot,
  effects: readonly FaultEffect[],
): readonly string[] {
  const { voters } = presentDamage(snapshot, 'working');
  const listed = (ifRead(snapshot.etcd) ?? []).flatMap(({ peer }) =>
    peer ? Number(peer.split(':').at(-1)) : [],
  );
  const damage = onPorts(effects, listed.length > 0 ? listed : [ETCD_PEER_PORT]);
  const { alive, leaders } = etcdQuorum(voters, damage, snapshot.etcdLeader);
  return alive.filter((member) => leaders.some((leader) => !damage.linked(member, leader)));
}

/** Returns the etcd members that this host's apiserver uses but can no longer reach. */
export function membersCutFrom(
  master: string,
  { design }: DescribedSnapshot,
  effects: readonly FaultEffect[],
): readonly string[] {
  const damage = onPorts(effects, [design.cluster.etcd.port ?? ETCD_PORT]);
  const used = etcdMembersOf(design, master) ?? hostsWithRole(design, 'etcd').map(({ name }) => name);
  return used.filter((member) => !damage.linked(master, member));
}

/** Returns the damage as it affects connections to these ports: a cut of one of the ports counts as a cut of the whole link. */
function onPorts(effects: readonly FaultEffect[], wanted: readonly number[]): Damage {
  const cuts = effects
    .flatMap(({ portCuts = [] }) => portCuts)
    .filter(({ ports }) => ports.some((port) => wanted.includes(port)))
    .map(({ from, to }) => ({ from, to, traffic: 'all' as const }));
  return damageOf([...effects, { cuts }]);
}
