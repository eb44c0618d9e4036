// Expresses what is already broken in a cluster as damage, like that of a fault. The caller chooses whether parts that could not be read
// count as working or as broken.
import { type Description, hostsWithRole, type ProcessName } from '../domain/description.ts';
import { downHosts } from '../domain/down-hosts.ts';
import type { ProgramFacts } from '../domain/inspection.ts';
import {
  type SnapshotWithDesign,
  type EtcdMember,
  type Health,
  valueIfRead,
  isBroken,
  isUnread,
  describeHealthProblem,
} from '../domain/snapshot.ts';
import type { FaultEffect } from '../record/events.ts';

export const LEADER_ELECTED_PROGRAMS = ['kube-controller-manager', 'kube-scheduler'] as const;

export type UnreadPartAssumption = 'working' | 'broken';

export interface ExistingDamage {
  /** etcd's voting members, each identified by its host, or by its member name if it has no host of its own. */
  readonly voters: readonly string[];
  readonly damage: FaultEffect;
  /** The blocked paths between etcd members. They affect only etcd. */
  readonly cuts: NonNullable<FaultEffect['cuts']>;
  readonly isLost: (health: Health) => boolean;
}

/**
 * @param assumed whether parts that could not be read count as working or as broken
 * @param etcdAssumption the same choice for etcd's members
 */
export function existingDamageOf(
  snapshot: SnapshotWithDesign,
  assumed: UnreadPartAssumption,
  etcdAssumption = assumed,
): ExistingDamage {
  const { design, etcd, apiservers, holders, programs } = snapshot;
  const lostIf = (assumption: UnreadPartAssumption) => (health: Health) =>
    assumption === 'broken' ? health !== 'healthy' : isBroken(health);
  const isLost = lostIf(assumed);
  const stopped = (
    process: ProcessName,
    hosts: readonly string[],
  ): NonNullable<FaultEffect['processesDown']> => hosts.map((host) => ({ host, process, how: 'stopped' }));
  const voters = etcdVotersOf(snapshot);
  const servers =
    valueIfRead(apiservers) ??
    hostsWithRole(design, 'master').map(({ name }) => ({
      host: name,
      health: healthOfMissingSection(apiservers),
    }));
  const vipManager = design.cluster.vip.by === 'kube-vip' ? 'kube-vip' : 'keepalived';
  const damage: FaultEffect = {
    hostsDown: [...downHosts(snapshot), ...(snapshot.assumedDown ?? [])],
    processesDown: [
      ...stopped(
        'etcd',
        voters.flatMap(({ label, health }) => (lostIf(etcdAssumption)(health) ? label : [])),
      ),
      ...stopped(
        'kube-apiserver',
        servers.flatMap(({ host, health }) => (isLost(health) ? host : [])),
      ),
      ...stopped(
        vipManager,
        (valueIfRead(holders) ?? []).flatMap(({ host, isCandidate }) => (isCandidate ? [] : host)),
      ),
      ...LEADER_ELECTED_PROGRAMS.flatMap((program) =>
        stopped(program, hostsNotRunning(program, valueIfRead(programs) ?? [])),
      ),
    ],
  };
  const cuts = disconnectedMemberPairs(valueIfRead(etcd) ?? []).flatMap(([one, other]) => [
    { from: one, to: other, traffic: 'all' as const },
    { from: other, to: one, traffic: 'all' as const },
  ]);
  return { voters: voters.map(({ label }) => label), damage, cuts, isLost };
}

/**
 * Returns the inspected hosts on which the program does not run. The list is empty if the program has no process of its own on any host.
 */
function hostsNotRunning(program: ProcessName, programs: readonly ProgramFacts[]): readonly string[] {
  const own = programs.filter(({ name }) => name === program);
  const known = own.length === 0 ? [] : programs.map(({ host }) => host);
  return [...new Set(known)].filter((host) => !own.some((one) => one.host === host && one.isRunning));
}

/**
 * Returns the health to assume for every part of a section that has no value: unread if the section is unread, and healthy if it is absent.
 */
function healthOfMissingSection(section: object | undefined): Health {
  return section && isUnread(section) ? section : 'healthy';
}

function etcdVotersOf({ design, etcd }: SnapshotWithDesign): readonly { label: string; health: Health }[] {
  const listed = valueIfRead(etcd)?.filter(({ isVoter }) => isVoter);
  if (!listed)
    return hostsWithRole(design, 'etcd').map(({ name }) => ({
      label: name,
      health: healthOfMissingSection(etcd),
    }));
  return listed.map((member) => {
    // A leftover member can have the address of a host on which a healthy member runs, so it needs a separate label.
    const isLeftover =
      member.health !== 'healthy' &&
      listed.some((other) => other !== member && etcdMemberLabel(other) === etcdMemberLabel(member));
    return {
      label: isLeftover ? `the member ${member.name}` : etcdMemberLabel(member),
      health: member.health,
    };
  });
}

export function etcdMemberLabel({ host, name }: EtcdMember): string {
  return host ?? name;
}

/** Returns the pairs of voting members that cannot connect. One connection is enough for a pair, whichever member opens it. */
function disconnectedMemberPairs(members: readonly EtcdMember[]): readonly (readonly [string, string])[] {
  const voters = members.filter(({ isVoter }) => isVoter);
  return voters.flatMap((one, index) =>
    voters.slice(index + 1).flatMap((other) => {
      const ways = [one.unreached?.includes(other.id), other.unreached?.includes(one.id)];
      return ways.includes(true) && !ways.includes(false)
        ? [[etcdMemberLabel(one), etcdMemberLabel(other)] as const]
        : [];
    }),
  );
}

/** Returns a clause for each thing that is wrong with etcd, or unknown about it. */
export function describeEtcdProblems(members: readonly EtcdMember[]): readonly string[] {
  return [
    ...members.flatMap((member) => describeMemberProblem(member) ?? []),
    ...disconnectedMemberPairs(members).map(
      (pair) => `the members on ${pair.toSorted().join(' and ')} cannot connect to each other`,
    ),
  ];
}

export function describeMemberProblem(member: EtcdMember): string | undefined {
  const name = `the member ${member.name}`;
  return member.isVoter
    ? describeHealthProblem(name, member.health)
    : `${name} is a learner, which has no vote`;
}

/**
 * Extends a fault's cuts to etcd members outside the topology, which the fault cannot name. A host that is cut off from the observer is cut
 * off from those members too.
 */
export function withCutsToUnlistedMembers(
  effect: FaultEffect,
  voters: readonly string[],
  design: Description,
): FaultEffect {
  const { observer, hosts } = design;
  const unlisted = voters.filter((voter) => hosts.every(({ name }) => name !== voter));
  const more = (effect.cuts ?? []).flatMap((cut) =>
    unlisted.flatMap((member) => {
      if (cut.to === observer.name) return { ...cut, to: member };
      return cut.from === observer.name ? { ...cut, from: member } : [];
    }),
  );
  return more.length === 0 ? effect : { ...effect, cuts: [...(effect.cuts ?? []), ...more] };
}
