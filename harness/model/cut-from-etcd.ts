// Finds the apiservers that may lose etcd because a network link is cut, although all programs keep running.
import { hostsWithRole } from '../domain/description.ts';
import { etcdHostsUsedBy } from '../domain/facts.ts';
import { ETCD_PEER_PORT, ETCD_PORT } from '../domain/ports.ts';
import { type SnapshotWithDesign, valueIfRead } from '../domain/snapshot.ts';
import type { FaultEffect } from '../record/events.ts';
import { type ClusterDamage, damageFromEffects } from './damage.ts';
import { existingDamageOf } from './present-damage.ts';
import { predictEtcdQuorum } from './quorum.ts';

/**
 * Returns the running etcd members that are cut off from a possible leader. Such a member cannot serve, and with pre-vote it cannot replace
 * the leader either. A leader that is cut off from its quorum steps down and becomes such a member itself
 * (test/fixtures/runs/cases/holder-cut-from-etcd-leader.jsonl.gz).
 */
export function membersCutFromLeader(
  snapshot: SnapshotWithDesign,
  effects: readonly FaultEffect[],
): readonly string[] {
  const { voters } = existingDamageOf(snapshot, 'working');
  const listed = (valueIfRead(snapshot.etcd) ?? []).flatMap(({ peer }) =>
    peer ? Number(peer.split(':').at(-1)) : [],
  );
  const damage = damageForPorts(effects, listed.length > 0 ? listed : [ETCD_PEER_PORT]);
  const { alive, leaders } = predictEtcdQuorum(voters, damage, snapshot.etcdLeader);
  return alive.filter((member) => leaders.some((leader) => !damage.linked(member, leader)));
}

/** Returns the etcd members that this host's apiserver uses but can no longer reach. */
export function membersCutFromApiserver(
  master: string,
  { design }: SnapshotWithDesign,
  effects: readonly FaultEffect[],
): readonly string[] {
  const damage = damageForPorts(effects, [design.cluster.etcd.port ?? ETCD_PORT]);
  const used = etcdHostsUsedBy(design, master) ?? hostsWithRole(design, 'etcd').map(({ name }) => name);
  return used.filter((member) => !damage.linked(master, member));
}

/** Returns the damage as it affects connections to these ports: a cut of one of the ports counts as a cut of the whole link. */
function damageForPorts(effects: readonly FaultEffect[], wantedPorts: readonly number[]): ClusterDamage {
  const cuts = effects
    .flatMap(({ portCuts = [] }) => portCuts)
    .filter(({ ports }) => ports.some((port) => wantedPorts.includes(port)))
    .map(({ from, to }) => ({ from, to, traffic: 'all' as const }));
  return damageFromEffects([...effects, { cuts }]);
}
