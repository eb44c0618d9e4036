// What faults would take from a cluster as it is now. What is broken already counts as damage, like the faults themselves.
import { anyOf, type ControlPlane, controlPlaneOf } from '../../judge/expectations/control-plane.ts';
import { damageOf } from '../../judge/expectations/damage.ts';
import { etcdQuorum, type Quorum, quorumInWords } from '../../judge/expectations/quorum.ts';
import { type Description, hostsWithRole, vipHosts } from '../../model/description.ts';
import { hasVipHolder } from '../../model/facts.ts';
import { type EtcdMember, type Holder, isUnread, problemOf, type Snapshot } from '../../model/snapshot.ts';
import type { FaultEffect } from '../../record/events.ts';

export interface Intent {
  readonly topology: Description;
  /** Of the fault that is to be injected. */
  readonly effect: FaultEffect;
  /** Of the faults in force. */
  readonly standing: readonly FaultEffect[];
}

/** The quorum if the members are the topology's, and all of them are healthy. */
export function designedQuorum({ topology, effect, standing }: Intent): Quorum {
  return quorumWith(etcdHosts(topology), [...standing, effect]);
}

/** Why etcd could lose its quorum through this fault; undefined if it cannot. */
export function quorumRisk({ topology, effect, standing }: Intent, { etcd }: Snapshot): string | undefined {
  if (isUnread(etcd)) {
    return hitsEtcd(etcdHosts(topology), [effect])
      ? `holdfast cannot tell whether etcd would keep its quorum: ${etcd.unread}`
      : undefined;
  }
  const voters = etcd.filter(({ isVoter }) => isVoter);
  const effects = [...standing, effect].map((one) => withUnlisted(one, voters, topology));
  if (!hitsEtcd(voters.map(labelOf), effects.slice(-1))) return undefined;
  const apart = pairsApart(voters);
  const cuts = apart.flatMap(([one, other]) =>
    [
      { from: one, to: other },
      { from: other, to: one },
    ].map((way) => ({ ...way, traffic: 'all' as const })),
  );
  const without = (isLost: (member: EtcdMember) => boolean): Quorum => {
    const nameOf = (member: EtcdMember): string =>
      isLost(member) ? lostLabel(member, voters) : labelOf(member);
    const processesDown = voters
      .filter(isLost)
      .map((one) => ({ host: nameOf(one), process: 'etcd' as const }));
    return quorumWith(voters.map(nameOf), [...effects, { processesDown, cuts }]);
  };
  const atWorst = without(({ health }) => health !== 'healthy');
  if (atWorst.state === 'kept') return undefined;
  const atBest = without(({ health }) => health !== 'healthy' && !isUnread(health));
  const now = [
    ...etcd.flatMap((member) => memberProblem(member) ?? []),
    ...apart.map((pair) => `the members on ${pair.toSorted().join(' and ')} cannot connect to each other`),
  ].join(', ');
  if (atBest.state === 'kept') return `holdfast cannot tell whether etcd would keep its quorum: ${now}`;
  return `etcd would lose its quorum: ${quorumInWords(atBest)}${now === '' ? '' : ` (${now})`}`;
}

/**
 * Why a step that restarts, replaces or restores members could not be completed: etcd refuses to add or remove a member while another one
 * is down or still learns.
 */
export function membershipRisk(
  { topology, effect, standing }: Intent,
  { etcd }: Snapshot,
  targets: readonly string[],
): string | undefined {
  const hosts = isUnread(etcd) ? etcdHosts(topology) : etcd.map(labelOf);
  const isRestore = effect.etcdRestoredTo !== undefined;
  // A step can be the repair of the scenario's own fault. It was checked before that fault.
  if (hitsEtcd(hosts, standing) || !(isRestore || hitsEtcd(hosts, [effect]))) return undefined;
  const problemWith = (member: EtcdMember): string | undefined => {
    if (isRestore && !etcdHosts(topology).includes(member.host ?? ''))
      return `the member ${member.name} is on no etcd host of the topology, and would keep its data`;
    return targets.includes(member.host ?? '') && !isRestore ? undefined : memberProblem(member);
  };
  const problems = isUnread(etcd) ? [etcd.unread] : etcd.flatMap((member) => problemWith(member) ?? []);
  return problems.length === 0
    ? undefined
    : `maintenance of etcd needs all its members: ${problems.join(', ')}`;
}

/** Why no apiserver would be left, although the design has one more. */
export function apiserverRisk(intent: Intent, { apiservers }: Snapshot): string | undefined {
  const [before, after] = [planeOf(intent, intent.standing), planeOf(intent)];
  const masters = hostsWithRole(intent.topology, 'master').map(({ name }) => name);
  const left = masters.filter((host) => isOfUse(after, host));
  if (left.length === 0 || left.length === masters.filter((host) => isOfUse(before, host)).length)
    return undefined;
  if (isUnread(apiservers))
    return `holdfast cannot tell whether an apiserver would be left: ${apiservers.unread}`;
  const others = apiservers.filter(({ host }) => left.includes(host));
  if (others.some(({ health }) => health === 'healthy')) return undefined;
  const problems = others.flatMap(({ host, health }) => problemOf(`that on ${host}`, health) ?? []);
  return `no apiserver would be left: ${problems.join(', ')}`;
}

/** Why the VIP would not move to a host that serves clients, although the design has such a host. */
export function takeoverRisk(intent: Intent, { holders, apiservers }: Snapshot): string | undefined {
  const { topology } = intent;
  if (!hasVipHolder(topology)) return undefined;
  const [before, after] = [planeOf(intent, intent.standing), planeOf(intent)];
  const all = vipHosts(topology).map(({ name }) => name);
  const left = all.filter((host) => canHold(after, host));
  const isUndisputed = (plane: ControlPlane, holder: string): boolean =>
    canHold(plane, holder) && left.every((host) => plane.damage.hears(host, holder, 'vrrp'));
  const hit = all.filter((host) => isUndisputed(before, host) && !isUndisputed(after, host));
  if (left.length === 0 || hit.length === 0) return undefined;
  if (isUnread(holders))
    return `holdfast cannot tell whether a host could take over the VIP: ${holders.unread}`;
  if (holders.some(({ host, holds }) => holds && isUndisputed(after, host))) return undefined;

  const problemOn = ({ host, health }: Holder): string | undefined => {
    const own = isUnread(apiservers) ? apiservers : apiservers.find((one) => one.host === host)?.health;
    const ofApiserver =
      own && needsOwnApiserver(topology) ? problemOf(`the apiserver on ${host}`, own) : undefined;
    return problemOf(host, health) ?? ofApiserver;
  };
  // A holder that is only no longer heard keeps the VIP, and a standby takes it too.
  const isKept = holders.some(({ host, holds }) => holds && left.includes(host));
  const standbys = holders.filter(({ host, holds }) => !holds && left.includes(host));
  const candidates = standbys.filter(({ isCandidate }) => isCandidate);
  const highest = Math.max(...candidates.map(({ priority = 0 }) => priority));
  const next = candidates.filter(({ priority = highest }) => priority === highest);
  const problems = (some: readonly Holder[]): string[] => some.flatMap((one) => problemOn(one) ?? []);
  if (!isKept && problems(standbys).length === standbys.length)
    return `no host could take over the VIP: ${problems(standbys).join(', ')}`;
  return problems(next).length === 0
    ? undefined
    : `the VIP could move to a host that does not serve clients: ${problems(next).join(', ')}`;
}

function planeOf(
  { topology, effect, standing }: Intent,
  effects: readonly FaultEffect[] = [...standing, effect],
): ControlPlane {
  return controlPlaneOf(topology, [], damageOf(effects), undefined);
}

/** Whether the faults leave this apiserver to clients. */
function isOfUse({ topology, damage, serves }: ControlPlane, host: string): boolean {
  const isReached = damage.linked(topology.observer.name, host) && damage.impairment(host) === undefined;
  return isReached && serves(host) !== false;
}

/** Whether the faults leave this host able to serve clients with the VIP. */
function canHold(plane: ControlPlane, host: string): boolean {
  const { topology, damage } = plane;
  const keeps = damage.runsProcess(host, topology.cluster.vip.by === 'kube-vip' ? 'kube-vip' : 'keepalived');
  if (!keeps || !damage.linked(topology.observer.name, host) || damage.impairment(host) !== undefined)
    return false;
  const servers = needsOwnApiserver(topology)
    ? [host]
    : hostsWithRole(topology, 'master').map(({ name }) => name);
  return anyOf(servers.map(plane.serves)) !== false;
}

/** keepalived's holder does not need it if a proxy passes clients on. */
function needsOwnApiserver({ cluster, hosts }: Description): boolean {
  const hasProxies = cluster.balancer !== undefined || hosts.some(({ roles }) => roles.includes('balancer'));
  return !hasProxies || cluster.vip.by !== 'keepalived';
}

function etcdHosts(topology: Description): readonly string[] {
  return hostsWithRole(topology, 'etcd').map(({ name }) => name);
}

/** Assumes the worst: restarted processes and impaired hosts count as lost members. */
function quorumWith(members: readonly string[], effects: readonly FaultEffect[]): Quorum {
  const impaired = effects.flatMap((effect) => effect.impaired ?? []).map(({ host }) => host);
  return etcdQuorum(members, damageOf(effects).stopped('etcd', impaired));
}

function hitsEtcd(members: readonly string[], effects: readonly FaultEffect[]): boolean {
  const { state, serving } = quorumWith(members, effects);
  return state !== 'kept' || serving.length < members.length;
}

/** A fault names only the hosts of the topology. A host that it cuts off from clients is cut off from other hosts too. */
function withUnlisted(
  effect: FaultEffect,
  voters: readonly EtcdMember[],
  { observer }: Description,
): FaultEffect {
  const unlisted = voters.filter(({ host }) => host === undefined).map(labelOf);
  const more = (effect.cuts ?? []).flatMap((cut) =>
    unlisted.flatMap((member) => {
      if (cut.to === observer.name) return { ...cut, to: member };
      return cut.from === observer.name ? { ...cut, from: member } : [];
    }),
  );
  return { ...effect, cuts: [...(effect.cuts ?? []), ...more] };
}

/** One connection is enough for two members, whichever of them opens it. */
function pairsApart(voters: readonly EtcdMember[]): readonly (readonly [string, string])[] {
  return voters.flatMap((one, index) =>
    voters.slice(index + 1).flatMap((other) => {
      const ways = [one.unreached?.includes(other.id), other.unreached?.includes(one.id)];
      return ways.includes(true) && !ways.includes(false) ? [[labelOf(one), labelOf(other)] as const] : [];
    }),
  );
}

function labelOf({ host, name }: EtcdMember): string {
  return host ?? name;
}

/** A leftover member can have the address of a host on which a healthy one runs. */
function lostLabel(member: EtcdMember, voters: readonly EtcdMember[]): string {
  const isShared = voters.some((other) => other !== member && labelOf(other) === labelOf(member));
  return isShared ? `the member ${member.name}` : labelOf(member);
}

function memberProblem(member: EtcdMember): string | undefined {
  const name = `the member ${member.name}`;
  return member.isVoter ? problemOf(name, member.health) : `${name} is a learner, which has no vote`;
}
