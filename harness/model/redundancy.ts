// Predicts the capabilities that depend only on redundancy: whether a member, program or pod is left to provide them. They involve no
// timers.
import { type Description, hostsWithRole, vipHosts } from '../domain/description.ts';
import { hasVipHolder } from '../domain/facts.ts';
import type { Defect } from '../domain/finding.ts';
import {
  type DescribedSnapshot,
  type Health,
  type Holder,
  ifRead,
  isUnread,
  problemOf,
  type SectionName,
} from '../domain/snapshot.ts';
import { groupedBy } from '../util/grouped.ts';
import { named } from '../util/text.ts';
import { anyOf, type ControlPlane, type Outcome, outcome } from './control-plane.ts';
import { CONTROLLERS, type Present, problemsOfEtcd } from './present-damage.ts';
import { quorumInWords } from './quorum.ts';

/** One possible state of the cluster after the failure. */
export interface Situation {
  readonly snapshot: DescribedSnapshot;
  readonly present: Present;
  /** The control plane under the failure together with the damage that already exists. */
  readonly plane: ControlPlane;
  /** Returns the control plane under the failure alone, without the existing damage. */
  readonly failed: () => ControlPlane;
}

export const REDUNDANCIES = {
  quorum: quorumOutcome,
  apiservers: apiserversOutcome,
  takeover: takeoverOutcome,
  controllers: controllersOutcome,
  'dns-pods': dnsOutcome,
  webhooks: webhooksOutcome,
  'hidden-defects': defectsOutcome,
} as const satisfies Record<string, (situation: Situation) => Outcome>;

export type Redundancy = keyof typeof REDUNDANCIES;

function unknown(...unread: readonly string[]): Outcome {
  return { ...outcome(undefined, unread.join(', ')), unread };
}

/** Returns a clause for each part that could not be read. */
function unreadOf(parts: readonly (readonly [name: string, health: Health])[]): readonly string[] {
  return parts.flatMap(([name, health]) => (isUnread(health) ? (problemOf(name, health) ?? []) : []));
}

function quorumOutcome({ snapshot: { etcd = [] }, plane: { quorum } }: Situation): Outcome {
  if (isUnread(etcd) && quorum.members.length === 0) return { ...unknown(etcd.unread), left: [] };
  const problems = isUnread(etcd) ? [] : problemsOfEtcd(etcd);
  const because = `${quorumInWords(quorum)}${problems.length === 0 ? '' : ` (${problems.join(', ')})`}`;
  return {
    ...outcome({ kept: true, possible: undefined, lost: false }[quorum.state], because),
    left: quorum.alive.filter((member) => quorum.state === 'lost' || quorum.serving.includes(member)),
    unread: isUnread(etcd)
      ? [etcd.unread]
      : unreadOf(etcd.map(({ name, health }) => [`the member ${name}`, health])),
  };
}

function isOfUse({ topology, damage, serves }: ControlPlane, host: string): boolean {
  return damage.linked(topology.observer.name, host) && serves(host) !== false;
}

function mastersOf(design: Description): readonly string[] {
  return hostsWithRole(design, 'master').map(({ name }) => name);
}

function apiserversOutcome({ snapshot: { design, apiservers = [] }, plane, failed }: Situation): Outcome {
  const left = mastersOf(design).filter((host) => isOfUse(plane, host));
  const spared = (ifRead(apiservers) ?? []).filter(({ host }) => isOfUse(failed(), host));
  const problems = spared.flatMap(({ host, health }) => problemOf(`that on ${host}`, health) ?? []);
  const none = `no apiserver would be left${problems.length === 0 ? '' : `: ${problems.join(', ')}`}`;
  return {
    ...outcome(left.length > 0, left.length > 0 ? `the apiserver on ${named(left)} is left` : none),
    left,
    unread: isUnread(apiservers)
      ? [apiservers.unread]
      : unreadOf(spared.map(({ host, health }) => [`the apiserver on ${host}`, health])),
  };
}

/** Predicts whether the VIP ends up on a host that serves clients. */
function takeoverOutcome({ snapshot, present, plane, failed }: Situation): Outcome {
  const { design, apiservers = [], holders = designedHolders(snapshot) } = snapshot;
  if (!isUnread(holders) && holders.length === 0)
    return outcome(true, 'no host holds the address of the API');
  const all = isUnread(holders) ? vipHosts(design).map(({ name }) => name) : holders.map(({ host }) => host);
  // Only the new failure counts here, because the priorities that were read from keepalived already reflect the existing damage.
  const able = all.filter((host) => canHold(failed(), host));
  const left = able.filter((holder) => able.every((host) => plane.damage.hears(host, holder, 'vrrp')));
  if (able.length === 0) return { ...outcome(false, 'no host could take over the VIP'), left };
  if (isUnread(holders))
    return {
      ...(all.length === left.length ? outcome(true, 'the VIP stays') : unknown(holders.unread)),
      left,
    };

  const partsOf = ({ host, health }: Holder): readonly (readonly [string, Health])[] => {
    const own = isUnread(apiservers) ? apiservers : apiservers.find((one) => one.host === host)?.health;
    const needsOwn = own !== undefined && needsOwnApiserver(design);
    return [[host, health], ...(needsOwn ? [[`the apiserver on ${host}`, own] as const] : [])];
  };
  const problemOn = (holder: Holder): string | undefined => {
    if (!plane.damage.runs(holder.host)) return `${holder.host} is down`;
    const lost = partsOf(holder).find(([, health]) => present.isLost(health));
    return lost && problemOf(...lost);
  };
  const spared = holders.filter(({ host }) => able.includes(host));
  const found = { left, unread: unreadOf(spared.flatMap(partsOf)) };
  if (spared.some(({ host, holds }) => holds && left.includes(host)))
    return { ...outcome(true, 'the VIP stays'), ...found };
  // A holder whose adverts no longer arrive keeps the VIP, and a standby takes the VIP as well.
  const isKept = spared.some(({ holds }) => holds);
  const standbys = spared.filter(({ holds }) => !holds);
  const problems = (some: readonly Holder[]): string[] => some.flatMap((one) => problemOn(one) ?? []);
  if (!isKept && problems(standbys).length === standbys.length)
    return {
      ...outcome(false, `no host could take over the VIP: ${problems(standbys).join(', ')}`),
      ...found,
    };
  const candidates = standbys.filter(({ host, isCandidate }) => isCandidate && plane.damage.runs(host));
  const highest = Math.max(...candidates.map(({ priority = 0 }) => priority));
  const next = candidates.filter(({ priority = highest }) => priority === highest);
  if (problems(next).length === 0)
    return { ...outcome(true, 'the VIP moves to a host that serves clients'), ...found };
  // The loss is certain only with keepalived's priorities. Otherwise a host needs a working apiserver to win a lease, or the election is
  // unknown.
  const isCertain =
    !isKept && problems(next).length === next.length && next.every(({ priority }) => priority);
  const because = `the VIP could move to a host that does not serve clients: ${problems(next).join(', ')}`;
  return { ...outcome(isCertain ? false : undefined, because), ...found };
}

function designedHolders({ design }: DescribedSnapshot): readonly Holder[] {
  if (!hasVipHolder(design)) return [];
  return vipHosts(design).map(({ name: host }) => ({
    host,
    holds: false,
    isCandidate: true,
    health: 'healthy',
  }));
}

function canHold(plane: ControlPlane, host: string): boolean {
  const { topology, damage } = plane;
  const keeps = damage.runsProcess(host, topology.cluster.vip.by === 'kube-vip' ? 'kube-vip' : 'keepalived');
  if (!keeps || !damage.linked(topology.observer.name, host)) return false;
  const servers = needsOwnApiserver(topology) ? [host] : mastersOf(topology);
  return anyOf(servers.map(plane.serves)) !== false;
}

/** Whether the VIP holder needs its local apiserver. With keepalived it does not, if a proxy forwards clients to other apiservers. */
function needsOwnApiserver({ cluster, hosts }: Description): boolean {
  const hasProxies = cluster.balancer !== undefined || hosts.some(({ roles }) => roles.includes('balancer'));
  return !hasProxies || cluster.vip.by !== 'keepalived';
}

/** Each scheduler and controller-manager uses the apiserver on its own host, so it is lost together with that apiserver. */
function controllersOutcome({ snapshot: { design, programs = [] }, plane }: Situation): Outcome {
  const lost = CONTROLLERS.filter((program) =>
    mastersOf(design).every(
      (host) => !plane.damage.runsProcess(host, program) || plane.serves(host) === false,
    ),
  );
  if (lost.length > 0)
    return outcome(
      false,
      lost.map((program) => `no ${program} is left`),
    );
  return isUnread(programs)
    ? unknown(programs.unread)
    : outcome(true, 'a scheduler and a controller-manager are left');
}

function dnsOutcome({ snapshot: { dns }, plane: { damage } }: Situation): Outcome {
  if (dns === undefined) return outcome(true, 'the cluster has no DNS');
  if (isUnread(dns)) return unknown(dns.unread);
  const left = dns.flatMap(({ node, isReady }) =>
    isReady && node !== undefined && damage.runs(node) ? node : [],
  );
  const because =
    left.length > 0 ? `DNS runs on ${named(left)}` : 'names do not resolve until its pods are replaced';
  return {
    ...outcome(left.length > 0, dns.some(({ isReady }) => isReady) ? because : 'names do not resolve'),
    left,
  };
}

function webhooksOutcome({ snapshot: { webhooks }, plane: { damage } }: Situation): Outcome {
  if (webhooks && isUnread(webhooks)) return unknown(webhooks.unread);
  const inside = (webhooks?.required ?? []).filter(({ service }) => service !== undefined);
  const silent = inside.filter(({ readyOn }) => readyOn?.every((node) => !damage.runs(node)));
  const certain = silent.filter(({ isConditional }) => !isConditional);
  const names = (some: typeof inside): string => named(some.map(({ name }) => name));
  if (certain.length > 0) {
    const writes = certain.some(({ blocks }) => blocks.length > 0)
      ? 'writes that a recovery needs'
      : 'new pods';
    return outcome(false, `the API rejects ${writes}, because the webhook ${names(certain)} has no pod`);
  }
  if (silent.length > 0)
    return outcome(
      undefined,
      `the webhook ${names(silent)} has no pod, and its matchConditions decide which writes fail`,
    );
  const unread = inside.filter(({ readyOn }) => readyOn === undefined);
  return unread.length > 0
    ? unknown(`the pods of the webhook ${names(unread)}: needs the right to list endpointslices`)
    : outcome(true, 'every webhook that must answer has a pod');
}

/** The snapshot sections in which lint rules find defects that a failure can expose. */
const WITH_DEFECTS: readonly (SectionName | undefined)[] = [
  'nodes',
  'answers',
  'programs',
  'clients',
  'vrrp',
  'balancers',
  'hosts',
  'paths',
];
/** These findings are skipped here, because other capabilities already model them together with the rest of the cluster's state. */
const MODELLED = ['apiserver-not-ready', 'dns-on-one-node'];

function defectsOutcome(situation: Situation): Outcome {
  const { defects = [], gaps = [], holders } = situation.snapshot;
  const down = situation.present.damage.hostsDown ?? [];
  const byCondition = groupedBy(
    defects.filter(({ id }) => !MODELLED.includes(id)),
    (defect) => conditionOf(situation, defect),
  );
  const triggered = [...byCondition].flatMap(([condition, same]) =>
    condition === undefined ? [] : { condition, same },
  );
  const costs = triggered
    .toSorted((one, other) => Number(one.condition !== '') - Number(other.condition !== ''))
    .map(({ condition, same }) => `${condition}${named(same.map(({ consequence }) => consequence))}`);
  const dependsOnHolder =
    holders !== undefined && isUnread(holders) && triggered.every(({ condition }) => condition !== '');
  if (costs.length > 0) return outcome(dependsOnHolder ? undefined : false, costs);
  const open = gaps.filter(
    ({ section, host = '' }) => WITH_DEFECTS.includes(section) && !down.includes(host),
  );
  return open.length > 0
    ? unknown(...open.map(({ text }) => text))
    : outcome(true, 'no known defect comes out');
}

/**
 * Returns the condition under which the failure exposes a defect, such as "if cp-b takes over, ". Returns an empty string if it always
 * does, and undefined if it never does.
 */
function conditionOf({ snapshot, plane, failed }: Situation, { shows }: Defect): string | undefined {
  if (!shows || shows.when === 'boot') return undefined;
  const { damage } = failed();
  if (shows.when === 'loss') return shows.hosts.some((host) => !damage.runs(host)) ? '' : undefined;
  const holding = (ifRead(snapshot.holders) ?? []).flatMap(({ host, holds }) => (holds ? host : []));
  // Every control-plane node counts if the program elects a leader, which may be on any host, or if a balancer sends clients to all nodes.
  const isShared = holding.length === 0 || isElected(shows.program);
  const serving = isShared ? mastersOf(snapshot.design) : holding;
  const takers = shows.hosts.filter((host) => plane.damage.runs(host));
  const isHit = serving.some((host) => !damage.runs(host));
  return isHit && takers.length > 0 ? `if ${takers.join(' or ')} takes over, ` : undefined;
}

export function isElected(program: string | undefined): boolean {
  return CONTROLLERS.some((name) => name === program);
}
