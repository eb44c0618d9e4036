// Computes the outages that are allowed when a host comes back and takes the VIP or serves again. An outage is allowed only if the record
// shows the event that causes it.
import { hasVrrp, isServedByHolder } from '../../domain/facts.ts';
import { THROUGH_VIP } from '../../record/capabilities.ts';
import type { ScenarioRecord, VipAddress } from '../../record/events.ts';
import { memoize } from '../../util/remembered.ts';
import { sumOf, term } from '../../model/budget.ts';
import { predictorAt } from '../expectations/fault-spans.ts';
import { handoverTerms, limitOf } from '../../model/worst-case.ts';
import { eventsOfType, type InjectedFault, injectedFaults, vrrpInstancesAt } from '../scenario-view.ts';
import { lengthMs, type Span } from '../timelines/span.ts';
import { arpTimelineOf, holdersAt } from '../timelines/vip-view.ts';
import { healingOf, readyTimes, RECONNECTION, reconnectMs } from './coming-back.ts';
import type { Allowance, Subject } from './promise.ts';

/** Events this close to a phase count for it, because an outage and its cause can fall on different sides of a phase boundary. */
const NEARBY_MS = 1_500;
/** kube-vip repeats its gratuitous ARP at this interval (kube-vip, pkg/vip: arpBroadcastRate). */
const KUBE_VIP_ARP_MS = 3_000;

export function allowancesOfReturn(subject: Subject): readonly Allowance[] {
  if (!THROUGH_VIP.has(subject.series.definition.capability)) return [];
  return [vipReturn, endsOfSplits, reconnection, rejoiningApiserver].flatMap((of) => of(subject) ?? []);
}

function around({ phase }: Subject): Span {
  return { fromMs: phase.fromMs - NEARBY_MS, toMs: phase.untilMs + NEARBY_MS };
}

function isWithin(atMs: number, { fromMs, toMs }: Span): boolean {
  return atMs >= fromMs && atMs <= toMs;
}

/**
 * Counts how often the VIP moved to the target of an earlier fault.
 * @param hosts if given, only moves to these hosts count
 */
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

/** Returns the times at which the target of a healed fault took the VIP, or another host gave it up. */
function changesOfHolder({ record, phase }: Subject): readonly number[] {
  return eventsOfType(record.events, 'vip.address')
    .filter(({ source, atMs }) => source === 'event' && atMs >= phase.fromMs && atMs <= phase.untilMs)
    .filter(
      ({ host, present }) => present === phase.recovering.some(({ prepared }) => prepared.target === host),
    )
    .map(({ atMs }) => atMs);
}

/**
 * Counts how often clients were sent to another VIP holder.
 * @param isSplit whether two hosts keep announcing the VIP
 */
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

/** Returns the longest time between two gratuitous ARPs of a holder, or Infinity if the holder does not repeat them. */
function announcedMs({ record, phase }: Subject): number {
  if (!hasVrrp(record.run.topology)) return KUBE_VIP_ARP_MS;
  return (
    1000 * Math.max(...phase.instances.map(({ garpMasterRefreshS = 0 }) => garpMasterRefreshS)) || Infinity
  );
}

/** Returns the faults under which two hosts may have held the VIP. */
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
    return { terms: handoverTerms(phase.instances), times, because, isHandover: true };
  }
  if (!hasVrrp(record.run.topology)) return undefined;
  // During a maintenance step, kubeadm may still be working on the host that gets the VIP back
  // (test/fixtures/runs/recorded/v1.33.4-upgrade-control-plane.jsonl.gz).
  const step = phase.fault?.prepared.changes ? prediction.terms : [];
  const times = returnsOfVip(subject);
  const terms = handoverTerms(phase.instances);
  return sumOf(step) > sumOf(terms)
    ? { terms: step, times, because }
    : { terms, times, because, isHandover: true };
}

/**
 * When one of two holders gives up the VIP, the other holder has no reason to announce it, so clients wait for the next gratuitous ARP
 * (test/fixtures/runs/cases/clients-after-a-split.jsonl.gz). The wait can begin while both hosts have the VIP
 * (announces-and-gives-way.jsonl.gz). If the fault drops that ARP, clients wait until the holder is replaced
 * (split-ends-during-the-fault.jsonl.gz).
 */
function endsOfSplits(subject: Subject): readonly Allowance[] {
  const { record, phase, prediction } = subject;
  const longestMs = announcedMs(subject) + (prediction.atWorst?.ms ?? 0);
  const isHealed = wasSplit(subject);
  const isSplit =
    hasVrrp(record.run.topology) && splitsOf(record).some((fault) => phase.inForce.includes(fault));
  if (longestMs === Infinity || !(isHealed || isSplit)) return [];
  const handover = handoverTerms(phase.instances);
  const stretches = arpTimelineOf(record)?.stretches ?? [];
  const because = 'clients learn the remaining holder of the VIP from its next gratuitous ARP';
  const waits = eventsOfType(record.events, 'vip.address')
    .filter(({ present, source, atMs }) => !present && source === 'event' && atMs <= phase.untilMs)
    .filter((release) => isHealed || isUnannounced(subject, release))
    .map(({ host, atMs }): Span => {
      const learned = stretches.find(
        (one) => one.toMs > atMs && (one.state === 'fresh' || (!isHealed && one.host !== host)),
      );
      return {
        fromMs: Math.max(atMs, phase.fromMs),
        toMs: Math.min(learned?.fromMs ?? Infinity, phase.untilMs),
      };
    });
  return waits
    .filter((wait, index) => lengthMs(wait) > sumOf(handover) && wait.toMs !== waits[index - 1]?.toMs)
    .map((wait) => {
      const untilAnnounced = term('wait for the next gratuitous ARP', Math.min(lengthMs(wait), longestMs));
      const bothMs = isHealed ? Math.min(wait.fromMs - phase.fromMs, sumOf(handover)) : 0;
      return { terms: [...term('both hosts have the VIP', bothMs), ...untilAnnounced], times: 1, because };
    });
}

/**
 * Whether one of two holders gave up the VIP, and the other holder sent no gratuitous ARP. If it did send one and clients still went to the
 * wrong host, the cause brief-takeover applies instead.
 */
function isUnannounced({ record, phase }: Subject, { host, atMs }: VipAddress): boolean {
  const nearMs = sumOf(handoverTerms(phase.instances));
  const sent = eventsOfType(record.events, 'arp.gratuitous').filter((one) => one.atMs <= atMs + nearMs);
  return (
    holdersAt(record, atMs - 1).length > 1 &&
    sent.at(-1)?.host === host &&
    sent.every((one) => one.host === host || one.atMs < atMs - nearMs)
  );
}

/** Allows for the time that an apiserver that was cut off needs to reconnect to etcd, once clients use that apiserver again. */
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
  return ms > 0 ? { terms: term(RECONNECTION, ms), times: 1, because } : undefined;
}

/**
 * A load balancer may use a returning apiserver as soon as it listens. Until that apiserver is ready, clients may fail for as long as they
 * did when it was lost.
 */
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
    ? {
        terms: term('start of the apiserver', ms),
        times: 1,
        because: 'a balancer may use an apiserver that is not ready yet',
      }
    : undefined;
}
