// What it may cost clients when a host comes back, and takes the VIP or joins etcd. Each is allowed only if the record shows that it happened.
import { hostsWithRole } from '../../model/description.ts';
import { hasVrrp, isServedByHolder } from '../../model/facts.ts';
import { THROUGH_VIP } from '../../record/capabilities.ts';
import type { ScenarioRecord, VipAddress } from '../../record/events.ts';
import { memoize } from '../../util/remembered.ts';
import { damageBy } from '../expectations/damage.ts';
import { predictorAt } from '../expectations/fault-spans.ts';
import { etcdQuorum } from '../expectations/quorum.ts';
import { etcdElectionMs } from '../expectations/timers.ts';
import { GENEROUS_MS, handoverMs, limitOf } from '../expectations/worst-case.ts';
import { eventsOfType, type InjectedFault, injectedFaults, vrrpInstancesAt } from '../scenario-view.ts';
import { hasElected } from '../timelines/elections.ts';
import { clipped, type Span, totalMs } from '../timelines/span.ts';
import { arpTimelineOf, holdersAt } from '../timelines/vip-view.ts';
import { healingOf, readyTimes, reconnectMs } from './coming-back.ts';
import type { Allowance, Subject } from './promise.ts';

/** An outage and what caused it can be on both sides of the edge of a phase. */
const NEARBY_MS = 1_500;
/** kube-vip repeats its gratuitous ARP (kube-vip, pkg/vip: arpBroadcastRate). */
const KUBE_VIP_ARP_MS = 3_000;
const UNTIL_ANNOUNCED = 'clients learn the remaining holder of the VIP from its next gratuitous ARP';

export function allowancesOfReturn(subject: Subject): readonly Allowance[] {
  if (!THROUGH_VIP.has(subject.series.definition.capability)) return [];
  return [vipReturn, endOfSplit, silentEndsOfSplits, reconnection, election, rejoiningApiserver].flatMap(
    (of) => of(subject) ?? [],
  );
}

function around({ phase }: Subject): Span {
  return { fromMs: phase.fromMs - NEARBY_MS, toMs: phase.untilMs + NEARBY_MS };
}

function isWithin(atMs: number, { fromMs, toMs }: Span): boolean {
  return atMs >= fromMs && atMs <= toMs;
}

/** How often the VIP went to the target of an earlier fault. @param hosts only these count; default: all */
export function returnsOfVip(subject: Subject, hosts?: readonly string[]): number {
  const { record } = subject;
  return eventsOfType(record.events, 'vip.address').filter(
    ({ host, present, source, atMs }) =>
      present &&
      source === 'event' &&
      (hosts?.includes(host) ?? true) &&
      isWithin(atMs, around(subject)) &&
      injectedFaults(record).some(
        ({ prepared, injected }) => injected.toMs < atMs && prepared.target.split(',').includes(host),
      ),
  ).length;
}

/** When the target of a healed fault took the VIP, or another host gave it up. */
function changesOfHolder({ record, phase }: Subject): readonly number[] {
  return eventsOfType(record.events, 'vip.address')
    .filter(({ source, atMs }) => source === 'event' && atMs >= phase.fromMs && atMs <= phase.untilMs)
    .filter(
      ({ host, present }) => present === phase.recovering.some(({ prepared }) => prepared.target === host),
    )
    .map(({ atMs }) => atMs);
}

/** How often clients were sent to another host. @param isSplit both hosts keep announcing the VIP */
export function handovers(subject: Subject, isSplit: boolean): number {
  const time = around(subject);
  const taken = eventsOfType(subject.record.events, 'vip.address').filter(
    ({ present, source, atMs }) => present && source === 'event' && isWithin(atMs, time),
  );
  const entries = eventsOfType(subject.record.events, 'arp.entry').filter(({ host }) => host !== undefined);
  if (entries.length === 0) {
    return taken.length + (isSplit ? Math.ceil((2 * (time.toMs - time.fromMs)) / announcedMs(subject)) : 0);
  }
  const changes = entries.filter(
    ({ host, atMs }, index) => index > 0 && host !== entries[index - 1]?.host && isWithin(atMs, time),
  );
  return Math.max(changes.length, isSplit ? taken.length : returnsOfVip(subject));
}

/** Longest time between two gratuitous ARPs of a holder; Infinity: it does not repeat them. */
function announcedMs({ record, phase }: Subject): number {
  if (!hasVrrp(record.run.topology)) return KUBE_VIP_ARP_MS;
  return (
    1000 * Math.max(...phase.instances.map(({ garpMasterRefreshS = 0 }) => garpMasterRefreshS)) || Infinity
  );
}

/** Faults under which two hosts may have held the VIP. */
const splitsOf = memoize(
  (record: ScenarioRecord): readonly InjectedFault[] =>
    injectedFaults(record).filter(({ effect, beganMs }) => {
      const expecting = predictorAt(record, vrrpInstancesAt(record, beganMs) ?? [], beganMs);
      return expecting(effect ? [effect] : []).some(
        ({ capability, expected }) => capability === 'vip-unique' && expected !== 'must-not-fail',
      );
    }),
  ({ events }) => events.length,
);

function wasSplit({ record, phase }: Subject): boolean {
  return splitsOf(record).some((fault) => phase.recovering.includes(fault));
}

function vipReturn(subject: Subject): Allowance | undefined {
  const { record, phase, prediction } = subject;
  const because = 'connections break when the VIP returns';
  if (phase.recovering.length > 0 && (hasVrrp(record.run.topology) || wasSplit(subject))) {
    const times = handovers(subject, false) || Number(wasSplit(subject) && !arpTimelineOf(record));
    return { ms: handoverMs(phase.instances), times, because, isHandover: true };
  }
  if (!hasVrrp(record.run.topology)) return undefined;
  // kubeadm may still be at work on that host (fixtures/runs/recorded/v1.33.4-upgrade-control-plane.jsonl.gz).
  const stepMs = phase.fault?.prepared.changes ? prediction.transitionMs : 0;
  const times = returnsOfVip(subject);
  const ms = handoverMs(phase.instances);
  return stepMs > ms ? { ms: stepMs, times, because } : { ms, times, because, isHandover: true };
}

/**
 * The holder that remains has no reason to announce it, so clients of the other one wait for its next gratuitous ARP
 * (fixtures/runs/cases/clients-after-a-split.jsonl.gz).
 */
function endOfSplit(subject: Subject): Allowance | undefined {
  const longestMs = announcedMs(subject);
  if (longestMs === Infinity || !wasSplit(subject)) return undefined;
  const arp = arpTimelineOf(subject.record);
  const { fromMs, untilMs: toMs } = subject.phase;
  const stale = clipped(arp?.stretches.filter(({ state }) => state !== 'fresh') ?? [], { fromMs, toMs });
  const staleMs = Math.min(longestMs, arp ? totalMs(stale) : Infinity);
  if (staleMs <= handoverMs(subject.phase.instances)) return undefined;
  const ms = Math.min(longestMs, staleMs + splitBeforeMs(subject, stale[0]));
  return { ms, times: 1, because: UNTIL_ANNOUNCED };
}

/**
 * A split can also end while the fault lasts, as when a flapping link comes up. If the link is down again when the remaining holder
 * repeats its gratuitous ARP, clients wait until it is replaced (fixtures/runs/cases/split-ends-during-the-fault.jsonl.gz).
 */
function silentEndsOfSplits(subject: Subject): readonly Allowance[] {
  const { record, phase, prediction } = subject;
  const longestMs = announcedMs(subject) + (prediction.atWorst?.ms ?? 0);
  const maySplit = splitsOf(record).some((fault) => phase.inForce.includes(fault));
  if (!hasVrrp(record.run.topology) || longestMs === Infinity || !maySplit || wasSplit(subject)) return [];
  const stretches = arpTimelineOf(record)?.stretches ?? [];
  return eventsOfType(record.events, 'vip.address')
    .filter(({ present, atMs }) => !present && isWithin(atMs, { ...phase, toMs: phase.untilMs }))
    .filter((release) => isUnannounced(subject, release))
    .flatMap(({ host, atMs }) => {
      const next = stretches.find((one) => one.toMs > atMs && (one.state !== 'stale' || one.host !== host));
      const ms = Math.min(next?.fromMs ?? Infinity, phase.untilMs, atMs + longestMs) - atMs;
      return ms > handoverMs(phase.instances) ? { ms, times: 1, because: UNTIL_ANNOUNCED } : [];
    });
}

/** Whether one of two holders gave way, and the other announced nothing. One that announces in vain is the cause brief-takeover. */
function isUnannounced({ record, phase }: Subject, { host, source, atMs }: VipAddress): boolean {
  const nearMs = handoverMs(phase.instances);
  const sent = eventsOfType(record.events, 'arp.gratuitous').filter((one) => one.atMs <= atMs + nearMs);
  return (
    source === 'event' &&
    holdersAt(record, atMs - 1).length > 1 &&
    sent.at(-1)?.host === host &&
    sent.every((one) => one.host === host || one.atMs < atMs - nearMs)
  );
}

/**
 * The wait begins while both hosts still have the VIP: the one that was cut off announces it at once, cannot serve yet, and gives way only
 * with the next advert (fixtures/runs/cases/announces-and-gives-way.jsonl.gz).
 */
function splitBeforeMs({ record, phase }: Subject, stale: Span | undefined): number {
  if (!stale) return 0;
  const isSplit = [phase.fromMs, stale.fromMs - 1].every((atMs) => holdersAt(record, atMs).length > 1);
  return isSplit ? stale.fromMs - phase.fromMs : 0;
}

/** Clients are back on a host that was cut off. */
function reconnection(subject: Subject): Allowance | undefined {
  const { record, phase, series } = subject;
  const isDirect = isServedByHolder(record.run.topology);
  if (series.definition.capability === 'api') return undefined;
  const backMs = isDirect ? changesOfHolder(subject)[0] : phase.fromMs;
  const cutOff = phase.recovering.filter(({ effect }) => effect?.cuts !== undefined);
  const ms = Math.max(
    0,
    ...cutOff.map((one) => healingOf(one).toMs + reconnectMs(one) - (backMs ?? Infinity)),
  );
  const because = 'an apiserver that was cut off may need as long again to reach etcd';
  return ms > 0 ? { ms, times: 1, because } : undefined;
}

/** Without pre-vote, the default before etcd 3.5, a member that returns forces an election (etcd, --pre-vote). */
function election(subject: Subject): Allowance | undefined {
  const { record, phase } = subject;
  const { topology } = record.run;
  const members = hostsWithRole(topology, 'etcd').map(({ name }) => name);
  const { state, serving } = etcdQuorum(members, damageBy(...phase.recovering));
  if (state === 'lost' || serving.length === members.length) return undefined;
  if (hasElected(record, { ...around(subject), fromMs: phase.fromMs }) === false) return undefined;
  const ms = Math.min(etcdElectionMs(topology), GENEROUS_MS);
  return { ms, times: 1, because: 'etcd may elect a leader when a member returns' };
}

/** A balancer may use an apiserver as soon as it listens. That may cost as much as its loss, until it is ready. */
function rejoiningApiserver({ record, phase, predictionUnder }: Subject): Allowance | undefined {
  const { topology } = record.run;
  if (isServedByHolder(topology)) return undefined;
  const costsMs = phase.recovering.map((fault) => {
    const readyMs = [...readyTimes(record, 'apiserver', healingOf(fault)).values()];
    const startingMs = readyMs.length === 0 ? Infinity : Math.max(...readyMs) - phase.fromMs;
    const lost = predictionUnder(fault);
    return Math.min(startingMs, (lost && limitOf(lost)) ?? 0);
  });
  const ms = Math.max(0, ...costsMs);
  return ms > 0
    ? { ms, times: 1, because: 'a balancer may use an apiserver that is not ready yet' }
    : undefined;
}
