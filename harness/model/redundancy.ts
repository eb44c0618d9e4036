// Predicts the capabilities that depend only on redundancy: whether a member, program or pod is left to provide them. They involve no
// timers.
import { type Description, hostsWithRole, vipCandidateHosts } from '../domain/description.ts';
import { hasVipHolder } from '../domain/facts.ts';
import type { Defect } from '../domain/finding.ts';
import {
  type SnapshotWithDesign,
  type Health,
  type VipHostState,
  valueIfRead,
  isUnread,
  describeHealthProblem,
  type SectionName,
} from '../domain/snapshot.ts';
import { formatNameList } from '../util/text.ts';
import {
  anyAnswerTrue,
  type ControlPlaneState,
  type CapabilityOutcome,
  createOutcome,
  lostBalancerOn,
} from './control-plane.ts';
import { LEADER_ELECTED_PROGRAMS, type ExistingDamage, describeEtcdProblems } from './present-damage.ts';
import { describeQuorum } from './quorum.ts';

/** One possible state of the cluster after the failure. */
export interface FailureSituation {
  readonly snapshot: SnapshotWithDesign;
  readonly present: ExistingDamage;
  /** The control plane under the failure together with the damage that already exists. */
  readonly plane: ControlPlaneState;
  /** Returns the control plane under the failure alone, without the existing damage. */
  readonly failed: () => ControlPlaneState;
}

export const REDUNDANCY_CAPABILITIES = {
  quorum: quorumOutcome,
  apiservers: apiserversOutcome,
  takeover: takeoverOutcome,
  controllers: controllersOutcome,
  'dns-pods': dnsOutcome,
  webhooks: webhooksOutcome,
  'hidden-defects': hiddenDefectsOutcome,
} as const satisfies Record<string, (situation: FailureSituation) => CapabilityOutcome>;

export type RedundancyCapabilityName = keyof typeof REDUNDANCY_CAPABILITIES;

function unknownOutcome(...unread: readonly string[]): CapabilityOutcome {
  return { ...createOutcome(undefined, unread.join(', ')), unread };
}

/** Returns a clause for each part that could not be read. */
function describeUnreadParts(parts: readonly (readonly [name: string, health: Health])[]): readonly string[] {
  return parts.flatMap(([name, health]) =>
    isUnread(health) ? (describeHealthProblem(name, health) ?? []) : [],
  );
}

function quorumOutcome({ snapshot: { etcd = [] }, plane: { quorum } }: FailureSituation): CapabilityOutcome {
  if (isUnread(etcd) && quorum.members.length === 0) return { ...unknownOutcome(etcd.unread), left: [] };
  const problems = isUnread(etcd) ? [] : describeEtcdProblems(etcd);
  const because = `${describeQuorum(quorum)}${problems.length === 0 ? '' : ` (${problems.join(', ')})`}`;
  return {
    ...createOutcome({ kept: true, possible: undefined, lost: false }[quorum.state], because),
    left: quorum.alive.filter((member) => quorum.state === 'lost' || quorum.serving.includes(member)),
    unread: isUnread(etcd)
      ? [etcd.unread]
      : describeUnreadParts(etcd.map(({ name, health }) => [`the member ${name}`, health])),
  };
}

function mayServeClients({ topology, damage, serves }: ControlPlaneState, host: string): boolean {
  return damage.linked(topology.observer.name, host) && serves(host) !== false;
}

function controlPlaneNodeNames(design: Description): readonly string[] {
  return hostsWithRole(design, 'master').map(({ name }) => name);
}

function apiserversOutcome({
  snapshot: { design, apiservers = [] },
  plane,
  failed,
}: FailureSituation): CapabilityOutcome {
  const left = controlPlaneNodeNames(design).filter((host) => mayServeClients(plane, host));
  const spared = (valueIfRead(apiservers) ?? []).filter(({ host }) => mayServeClients(failed(), host));
  const problems = spared.flatMap(
    ({ host, health }) => describeHealthProblem(`that on ${host}`, health) ?? [],
  );
  const none = `no apiserver would be left${problems.length === 0 ? '' : `: ${problems.join(', ')}`}`;
  return {
    ...createOutcome(
      left.length > 0,
      left.length > 0 ? `the apiserver on ${formatNameList(left)} is left` : none,
    ),
    left,
    unread: isUnread(apiservers)
      ? [apiservers.unread]
      : describeUnreadParts(spared.map(({ host, health }) => [`the apiserver on ${host}`, health])),
  };
}

/** Predicts whether the VIP ends up on a host that serves clients. */
function takeoverOutcome({ snapshot, present, plane, failed }: FailureSituation): CapabilityOutcome {
  const { design, apiservers = [], holders = vipHostsFromDesign(snapshot) } = snapshot;
  if (!isUnread(holders) && holders.length === 0)
    return createOutcome(true, 'no host holds the address of the API');
  const all = isUnread(holders)
    ? vipCandidateHosts(design).map(({ name }) => name)
    : holders.map(({ host }) => host);
  // Only the new failure counts here, because the priorities that were read from keepalived already reflect the existing damage.
  const able = all.filter((host) => canHoldVip(failed(), host));
  const left = able.filter((holder) => able.every((host) => plane.damage.hears(host, holder, 'vrrp')));
  if (able.length === 0) return { ...createOutcome(false, 'no host could take over the VIP'), left };
  if (isUnread(holders))
    return {
      ...(all.length === left.length ? createOutcome(true, 'the VIP stays') : unknownOutcome(holders.unread)),
      left,
    };

  const partsOf = ({ host, health }: VipHostState): readonly (readonly [string, Health])[] => {
    const own = isUnread(apiservers) ? apiservers : apiservers.find((one) => one.host === host)?.health;
    const needsOwn = own !== undefined && holderNeedsLocalApiserver(design);
    return [[host, health], ...(needsOwn ? [[`the apiserver on ${host}`, own] as const] : [])];
  };
  const problemOn = (holder: VipHostState): string | undefined => {
    if (!plane.damage.runs(holder.host)) return `${holder.host} is down`;
    const lost = partsOf(holder).find(([, health]) => present.isLost(health));
    return lost && describeHealthProblem(...lost);
  };
  const spared = holders.filter(({ host }) => able.includes(host));
  const found = { left, unread: describeUnreadParts(spared.flatMap(partsOf)) };
  if (spared.some(({ host, holds }) => holds && left.includes(host)))
    return { ...createOutcome(true, 'the VIP stays'), ...found };
  // A holder whose adverts no longer arrive keeps the VIP, and a standby takes the VIP as well.
  const isKept = spared.some(({ holds }) => holds);
  const standbys = spared.filter(({ holds }) => !holds);
  const problems = (some: readonly VipHostState[]): string[] => some.flatMap((one) => problemOn(one) ?? []);
  if (!isKept && problems(standbys).length === standbys.length)
    return {
      ...createOutcome(false, `no host could take over the VIP: ${problems(standbys).join(', ')}`),
      ...found,
    };
  const candidates = standbys.filter(({ host, isCandidate }) => isCandidate && plane.damage.runs(host));
  const highest = Math.max(...candidates.map(({ priority = 0 }) => priority));
  const next = candidates.filter(({ priority = highest }) => priority === highest);
  if (problems(next).length === 0)
    return { ...createOutcome(true, 'the VIP moves to a host that serves clients'), ...found };
  // The loss is certain only with keepalived's priorities. Otherwise a host needs a working apiserver to win a lease, or the election is
  // unknown.
  const isCertain =
    !isKept && problems(next).length === next.length && next.every(({ priority }) => priority);
  const because = `the VIP could move to a host that does not serve clients: ${problems(next).join(', ')}`;
  return { ...createOutcome(isCertain ? false : undefined, because), ...found };
}

function vipHostsFromDesign({ design }: SnapshotWithDesign): readonly VipHostState[] {
  if (!hasVipHolder(design)) return [];
  return vipCandidateHosts(design).map(({ name: host }) => ({
    host,
    holds: false,
    isCandidate: true,
    health: 'healthy',
  }));
}

function canHoldVip(plane: ControlPlaneState, host: string): boolean {
  const { topology, damage } = plane;
  const keeps = damage.runsProcess(host, topology.cluster.vip.by === 'kube-vip' ? 'kube-vip' : 'keepalived');
  if (!keeps || lostBalancerOn(topology, damage, host) || !damage.linked(topology.observer.name, host))
    return false;
  const servers = holderNeedsLocalApiserver(topology) ? [host] : controlPlaneNodeNames(topology);
  return anyAnswerTrue(servers.map(plane.serves)) !== false;
}

/** Whether the VIP holder needs its local apiserver. With keepalived it does not, if a proxy forwards clients to other apiservers. */
function holderNeedsLocalApiserver({ cluster, hosts }: Description): boolean {
  const hasProxies = cluster.balancer !== undefined || hosts.some(({ roles }) => roles.includes('balancer'));
  return !hasProxies || cluster.vip.by !== 'keepalived';
}

/** Each scheduler and controller-manager uses the apiserver on its own host, so it is lost together with that apiserver. */
function controllersOutcome({
  snapshot: { design, programs = [] },
  plane,
}: FailureSituation): CapabilityOutcome {
  const lost = LEADER_ELECTED_PROGRAMS.filter((program) =>
    controlPlaneNodeNames(design).every(
      (host) => !plane.damage.runsProcess(host, program) || plane.serves(host) === false,
    ),
  );
  if (lost.length > 0)
    return createOutcome(
      false,
      lost.map((program) => `no ${program} is left`),
    );
  return isUnread(programs)
    ? unknownOutcome(programs.unread)
    : createOutcome(true, 'a scheduler and a controller-manager are left');
}

function dnsOutcome({ snapshot: { dns }, plane: { damage } }: FailureSituation): CapabilityOutcome {
  if (dns === undefined) return createOutcome(true, 'the cluster has no DNS');
  if (isUnread(dns)) return unknownOutcome(dns.unread);
  const left = dns.flatMap(({ node, isReady }) =>
    isReady && node !== undefined && damage.runs(node) ? node : [],
  );
  const because =
    left.length > 0
      ? `DNS runs on ${formatNameList(left)}`
      : 'names do not resolve until its pods are replaced';
  return {
    ...createOutcome(left.length > 0, dns.some(({ isReady }) => isReady) ? because : 'names do not resolve'),
    left,
  };
}

function webhooksOutcome({ snapshot: { webhooks }, plane: { damage } }: FailureSituation): CapabilityOutcome {
  if (webhooks && isUnread(webhooks)) return unknownOutcome(webhooks.unread);
  const inside = (webhooks?.required ?? []).filter(({ service }) => service !== undefined);
  const silent = inside.filter(({ readyOn }) => readyOn?.every((node) => !damage.runs(node)));
  const certain = silent.filter(({ isConditional }) => !isConditional);
  const names = (some: typeof inside): string => formatNameList(some.map(({ name }) => name));
  if (certain.length > 0) {
    const writes = certain.some(({ blocks }) => blocks.length > 0)
      ? 'writes that a recovery needs'
      : 'new pods';
    return createOutcome(
      false,
      `the API rejects ${writes}, because the webhook ${names(certain)} has no pod`,
    );
  }
  if (silent.length > 0)
    return createOutcome(
      undefined,
      `the webhook ${names(silent)} has no pod, and its matchConditions decide which writes fail`,
    );
  const unread = inside.filter(({ readyOn }) => readyOn === undefined);
  return unread.length > 0
    ? unknownOutcome(`the pods of the webhook ${names(unread)}: needs the right to list endpointslices`)
    : createOutcome(true, 'every webhook that must answer has a pod');
}

/** The snapshot sections in which lint rules find defects that a failure can expose. */
const SECTIONS_WITH_DEFECTS: readonly (SectionName | undefined)[] = [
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
const ALREADY_MODELLED_RULE_IDS = ['apiserver-not-ready', 'dns-on-one-node'];

function hiddenDefectsOutcome(situation: FailureSituation): CapabilityOutcome {
  const { defects = [], gaps = [], holders } = situation.snapshot;
  const down = situation.present.damage.hostsDown ?? [];
  const exposed = defects.flatMap((defect) => {
    const takers = ALREADY_MODELLED_RULE_IDS.includes(defect.id)
      ? undefined
      : hostsWhoseTakeoverExposes(situation, defect);
    return takers ? { takers, consequence: defect.consequence } : [];
  });
  const certain = exposed.filter(({ takers }) => takers.length === 0);
  const conditional = exposed.filter(({ takers }) => takers.length > 0);
  const listConsequences = (some: typeof exposed): string =>
    formatNameList(some.map(({ consequence }) => consequence));
  const costs = [
    ...(certain.length > 0 ? [listConsequences(certain)] : []),
    ...[...Map.groupBy(conditional, ({ takers }) => takers.join(' or '))].map(
      ([hosts, same]) => `if ${hosts} takes over, ${listConsequences(same)}`,
    ),
  ];
  const dependsOnHolder = holders !== undefined && isUnread(holders) && certain.length === 0;
  if (costs.length > 0) return createOutcome(dependsOnHolder ? undefined : false, costs);
  const open = gaps.filter(
    ({ section, host = '' }) => SECTIONS_WITH_DEFECTS.includes(section) && !down.includes(host),
  );
  return open.length > 0
    ? unknownOutcome(...open.map(({ text }) => text))
    : createOutcome(true, 'no known defect comes out');
}

/**
 * Returns the hosts that expose the defect if they take over. Returns an empty list if the failure exposes the defect without a takeover,
 * and undefined if it never does.
 */
function hostsWhoseTakeoverExposes(
  { snapshot, plane, failed }: FailureSituation,
  { shows }: Defect,
): readonly string[] | undefined {
  if (!shows || shows.when === 'boot') return undefined;
  const { damage } = failed();
  if (shows.when === 'loss') return shows.hosts.some((host) => !damage.runs(host)) ? [] : undefined;
  const holding = (valueIfRead(snapshot.holders) ?? []).flatMap(({ host, holds }) => (holds ? host : []));
  // Every control-plane node counts if the program elects a leader, which may be on any host, or if a balancer sends clients to all nodes.
  const isShared = holding.length === 0 || isLeaderElectedProgram(shows.program);
  const serving = isShared ? controlPlaneNodeNames(snapshot.design) : holding;
  const takers = shows.hosts.filter((host) => plane.damage.runs(host));
  const isHit = serving.some((host) => !damage.runs(host));
  return isHit && takers.length > 0 ? takers : undefined;
}

export function isLeaderElectedProgram(program: string | undefined): boolean {
  return LEADER_ELECTED_PROGRAMS.some((name) => name === program);
}
