// What is broken already, as damage like that of a fault. What could not be read works in one reading, and is broken in the other.
import { type Description, hostsWithRole, type ProcessName } from '../domain/description.ts';
import { downHosts } from '../domain/down-hosts.ts';
import type { ProgramFacts } from '../domain/inspection.ts';
import {
  type DescribedSnapshot,
  type EtcdMember,
  type Health,
  ifRead,
  isBroken,
  isUnread,
  problemOf,
} from '../domain/snapshot.ts';
import type { FaultEffect } from '../record/events.ts';

export const CONTROLLERS = ['kube-controller-manager', 'kube-scheduler'] as const;

/** What is assumed about the parts that could not be read. */
export type Assumption = 'working' | 'broken';

export interface Present {
  /** Of etcd, by their hosts, or by their names if they have none of their own. */
  readonly voters: readonly string[];
  readonly damage: FaultEffect;
  /** Closed paths between members. They concern etcd alone. */
  readonly cuts: NonNullable<FaultEffect['cuts']>;
  readonly isLost: (health: Health) => boolean;
}

/** @param ofEtcd the same assumption for etcd's members */
export function presentDamage(snapshot: DescribedSnapshot, assumed: Assumption, ofEtcd = assumed): Present {
  const { design, etcd, apiservers, holders, programs } = snapshot;
  const lostIf = (assumption: Assumption) => (health: Health) =>
    assumption === 'broken' ? health !== 'healthy' : isBroken(health);
  const isLost = lostIf(assumed);
  const stopped = (
    process: ProcessName,
    hosts: readonly string[],
  ): NonNullable<FaultEffect['processesDown']> => hosts.map((host) => ({ host, process, how: 'stopped' }));
  const voters = votersOf(snapshot);
  const servers =
    ifRead(apiservers) ??
    hostsWithRole(design, 'master').map(({ name }) => ({ host: name, health: healthOfAll(apiservers) }));
  const keeper = design.cluster.vip.by === 'kube-vip' ? 'kube-vip' : 'keepalived';
  const damage: FaultEffect = {
    hostsDown: [...downHosts(snapshot), ...(snapshot.assumedDown ?? [])],
    processesDown: [
      ...stopped(
        'etcd',
        voters.flatMap(({ label, health }) => (lostIf(ofEtcd)(health) ? label : [])),
      ),
      ...stopped(
        'kube-apiserver',
        servers.flatMap(({ host, health }) => (isLost(health) ? host : [])),
      ),
      ...stopped(
        keeper,
        (ifRead(holders) ?? []).flatMap(({ host, isCandidate }) => (isCandidate ? [] : host)),
      ),
      ...CONTROLLERS.flatMap((program) => stopped(program, hostsWithout(program, ifRead(programs) ?? []))),
    ],
  };
  const cuts = pairsApart(ifRead(etcd) ?? []).flatMap(([one, other]) => [
    { from: one, to: other, traffic: 'all' as const },
    { from: other, to: one, traffic: 'all' as const },
  ]);
  return { voters: voters.map(({ label }) => label), damage, cuts, isLost };
}

/** Among the hosts whose programs are known. Empty if no host has a process of its own for this program. */
function hostsWithout(program: ProcessName, programs: readonly ProgramFacts[]): readonly string[] {
  const own = programs.filter(({ name }) => name === program);
  const known = own.length === 0 ? [] : programs.map(({ host }) => host);
  return [...new Set(known)].filter((host) => !own.some((one) => one.host === host && one.isRunning));
}

/** Of the parts of a section that is absent or unread. */
function healthOfAll(section: object | undefined): Health {
  return section && isUnread(section) ? section : 'healthy';
}

function votersOf({ design, etcd }: DescribedSnapshot): readonly { label: string; health: Health }[] {
  const listed = ifRead(etcd)?.filter(({ isVoter }) => isVoter);
  if (!listed)
    return hostsWithRole(design, 'etcd').map(({ name }) => ({ label: name, health: healthOfAll(etcd) }));
  return listed.map((member) => {
    // A leftover member can have the address of a host on which a healthy one runs.
    const isLeftover =
      member.health !== 'healthy' &&
      listed.some((other) => other !== member && labelOf(other) === labelOf(member));
    return { label: isLeftover ? `the member ${member.name}` : labelOf(member), health: member.health };
  });
}

export function labelOf({ host, name }: EtcdMember): string {
  return host ?? name;
}

/** One connection is enough for two members, whichever of them opens it. */
function pairsApart(members: readonly EtcdMember[]): readonly (readonly [string, string])[] {
  const voters = members.filter(({ isVoter }) => isVoter);
  return voters.flatMap((one, index) =>
    voters.slice(index + 1).flatMap((other) => {
      const ways = [one.unreached?.includes(other.id), other.unreached?.includes(one.id)];
      return ways.includes(true) && !ways.includes(false) ? [[labelOf(one), labelOf(other)] as const] : [];
    }),
  );
}

/** What is wrong with etcd or unknown about it, as clauses. */
export function problemsOfEtcd(members: readonly EtcdMember[]): readonly string[] {
  return [
    ...members.flatMap((member) => memberProblem(member) ?? []),
    ...pairsApart(members).map(
      (pair) => `the members on ${pair.toSorted().join(' and ')} cannot connect to each other`,
    ),
  ];
}

export function memberProblem(member: EtcdMember): string | undefined {
  const name = `the member ${member.name}`;
  return member.isVoter ? problemOf(name, member.health) : `${name} is a learner, which has no vote`;
}

/** A fault names only the hosts of the topology. A host that it cuts off from clients is cut off from other members too. */
export function withUnlistedMembers(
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
