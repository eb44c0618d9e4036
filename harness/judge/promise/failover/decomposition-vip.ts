// Computes the failover steps of the VIP, from the holder's last advert to the update of the observer's ARP entry.
import { effectivePriority } from '../../../domain/vrrp.ts';
import type { VrrpAdvert } from '../../../record/events.ts';
import type { RunTimestamp } from '../../../util/clock.ts';
import { formatVerdictTimeRange, formatVerdictTime } from '../../../util/text.ts';
import { type VrrpFailover, firstHostsToTakeOver } from '../../../model/vrrp-failover.ts';
import type { TimeBounds } from '../../result/result.ts';
import { eventsOfType, vipHostsOf } from '../../timeline/scenario-view.ts';
import { sortedByTime } from '../../timeline/streaks.ts';
import { buildVipTimeline } from '../../timeline/vip-timeline.ts';
import {
  exactMoment,
  unobservedStep,
  observedStep,
  durationBetween,
  sourceClockOf,
  type FailoverStep,
  widenByUncertainty,
} from './decomposition-term.ts';
import { packetCaptureEnd, type FailoverContext } from './decomposition-view.ts';

/** Hosts and the packet capture take their timestamps differently, so differences below this are ignored. */
const TIMESTAMP_TOLERANCE_MS = 20;

/** Empty if the fault does not move the VIP. */
export function vipFailoverSteps(view: FailoverContext): FailoverStep[] {
  const { departure } = view;
  if (!departure) return [];
  const taker = findVipSuccessor(view, departure);
  const advertStep = lastAdvertStep(view, departure, firstActivityAsMaster(view, taker));
  const lastAdvertMoment = advertStep.moment
    ? widenByUncertainty(advertStep.moment, advertStep.stamped?.uncertaintyMs)
    : estimatedLastAdvert(view, departure);
  const timer = vrrpTimerStep(view, departure, taker, lastAdvertMoment);
  return [
    advertStep,
    timer,
    addressAddedStep(view, departure, taker),
    gratuitousArpStep(view, taker),
    arpEntryStep(view, taker),
  ];
}

/** Returns the host that took over the VIP, or the expected successor if no host did. */
function findVipSuccessor(
  { record, injection, untilMs }: FailoverContext,
  { holder, taker }: VrrpFailover,
): string {
  const candidates = vipHostsOf(record);
  const taken = sortedByTime(eventsOfType(record.events, 'vip.address')).find(
    ({ host, present, atMs }) =>
      present && host !== holder && candidates.includes(host) && atMs >= injection.fromMs && atMs <= untilMs,
  );
  return taken?.host ?? taker.host;
}

function advertsOf({ record }: FailoverContext, host: string): VrrpAdvert[] {
  return sortedByTime(eventsOfType(record.events, 'vrrp.advert')).filter((advert) => advert.host === host);
}

/**
 * Returns the step of the old holder's last advert: the advert that last restarted the successor's timer, or the priority-0 advert that
 * shortened that timer.
 */
function lastAdvertStep(
  view: FailoverContext,
  departure: VrrpFailover,
  takeover: RunTimestamp | undefined,
): FailoverStep {
  const { kind, holder, taker, announced } = departure;
  const name = announced ? `priority-0 advert of ${holder} seen` : `last advert of ${holder} seen`;
  const { injection } = view;
  const capture = packetCaptureEnd(view);
  if (typeof capture !== 'number') return unobservedStep(name, capture.missing);
  const adverts = advertsOf(view, holder).filter(({ atMs }) => atMs <= capture);
  if (announced) {
    const finalAdvert = adverts.find(
      ({ priority, atMs, uncertaintyMs = 0 }) => priority === 0 && atMs + uncertaintyMs >= injection.fromMs,
    );
    if (!finalAdvert) return unobservedStep(name, 'no advert with priority 0 was captured');
    const offMs = finalAdvert.uncertaintyMs ?? 0;
    const sinceMs = durationBetween(
      injection,
      widenByUncertainty(exactMoment(finalAdvert.atMs), offMs),
    ).lowerMs;
    const detail = `priority 0, ${formatVerdictTimeRange(sinceMs, finalAdvert.atMs + offMs - injection.fromMs)} after the fault`;
    return observedStep(name, finalAdvert, view.observer, { detail });
  }
  const isFull = ({ priority }: VrrpAdvert): boolean => priority >= effectivePriority(taker);
  const before = (limitMs: number): VrrpAdvert | undefined =>
    adverts.findLast((advert) => isFull(advert) && advert.atMs <= limitMs);
  // A holder that recovers during the fault advertises again after the takeover.
  const last = before(kind === 'priority-drop' ? (takeover?.atMs ?? capture) : injection.toMs);
  if (!last) return unobservedStep(name, `no earlier advert of ${holder} was captured`);
  // An isolated holder keeps advertising; adverts sent during the injection may or may not have arrived.
  const first = kind === 'isolated' ? (before(injection.fromMs) ?? last) : last;
  return {
    name,
    moment: { fromMs: first.atMs, toMs: last.atMs },
    stamped: sourceClockOf(view.observer, last),
    detail: `priority ${last.priority}, ${describeTimeFromFault(last.atMs, injection)}`,
  };
}

function describeTimeFromFault(atMs: number, injection: FailoverContext['injection']): string {
  if (atMs <= injection.fromMs)
    return `${formatVerdictTimeRange(injection.fromMs - atMs, injection.toMs - atMs)} before the fault`;
  if (atMs <= injection.toMs) return 'while the fault was injected';
  return `${formatVerdictTimeRange(atMs - injection.toMs, atMs - injection.fromMs)} after the fault`;
}

/** Estimates when the last advert was sent, if it was not captured. */
function estimatedLastAdvert(
  { injection }: FailoverContext,
  { announced, noticeMs, intervalMs }: VrrpFailover,
): TimeBounds {
  const phaseMs = announced ? 0 : intervalMs;
  return { fromMs: injection.fromMs - phaseMs, toMs: injection.toMs + noticeMs };
}

/**
 * Returns the step in which the successor's VRRP timer expires. The timer cannot be observed, so its expiry is computed from the last
 * advert, and capped at the successor's first activity. A late timer shows in the next step.
 */
function vrrpTimerStep(
  view: FailoverContext,
  departure: VrrpFailover,
  taker: string,
  lastAdvertMoment: TimeBounds,
): FailoverStep {
  const { announced, timerMs } = departure;
  const name = `${announced ? 'skew' : 'master-down'} timer of ${taker} expired`;
  const firstActivity = firstActivityAsMaster(view, taker);
  if (!firstActivity) return unobservedStep(name, `no activity of ${taker} after the fault`);
  if (!firstHostsToTakeOver(departure).includes(taker)) {
    return unobservedStep(
      name,
      `by priority ${firstHostsToTakeOver(departure).join(' or ')} should take over`,
    );
  }
  const fromMs = lastAdvertMoment.fromMs + timerMs;
  const toMs = (lastAdvertMoment.toMs ?? lastAdvertMoment.fromMs) + timerMs;
  const activityMoment = widenByUncertainty(exactMoment(firstActivity.atMs), firstActivity.uncertaintyMs);
  const activityMs = activityMoment.toMs ?? firstActivity.atMs;
  if (activityMs < fromMs - TIMESTAMP_TOLERANCE_MS) {
    const detail = `expired ${formatVerdictTime(fromMs - activityMs)} earlier than the configured ${formatVerdictTime(timerMs)}`;
    return { name, moment: activityMoment, detail };
  }
  const detail = `computed: ${formatVerdictTime(timerMs)} after the ${announced ? 'priority-0 advert' : 'last advert'}`;
  return {
    name,
    moment: { fromMs: Math.min(fromMs, activityMs), toMs: Math.min(toMs, activityMs) },
    detail,
  };
}

/** Returns the successor's first activity as VRRP master: an advert, the added address or a gratuitous ARP. */
function firstActivityAsMaster(view: FailoverContext, taker: string): RunTimestamp | undefined {
  const { record, injection, untilMs } = view;
  const isAfter = ({ atMs }: { readonly atMs: number }): boolean =>
    atMs > injection.fromMs && atMs <= untilMs;
  const signs = [
    ...advertsOf(view, taker).filter(({ priority }) => priority > 0),
    ...eventsOfType(record.events, 'vip.address').filter(({ host, present }) => host === taker && present),
    ...eventsOfType(record.events, 'arp.gratuitous').filter(({ host }) => host === taker),
  ].filter(isAfter);
  return sortedByTime(signs)[0];
}

function addressAddedStep(view: FailoverContext, departure: VrrpFailover, taker: string): FailoverStep {
  const name = `address added on ${taker}`;
  const { record, injection, untilMs } = view;
  const events = sortedByTime(eventsOfType(record.events, 'vip.address')).filter(
    ({ host }) => host === taker,
  );
  const added = events.find(({ present, atMs }) => present && atMs >= injection.fromMs && atMs <= untilMs);
  if (added?.source === 'event') {
    const rank = taker === departure.taker.host ? '' : `, although ${departure.taker.host} should take over`;
    return observedStep(name, added, taker, { detail: `the kernel told${rank}` });
  }
  if (added) {
    const lastAbsent = events.findLast(({ present, atMs }) => !present && atMs < added.atMs);
    const fromMs = Math.max(injection.fromMs, lastAbsent?.atMs ?? injection.fromMs);
    const toMs = added.atMs + (added.uncertaintyMs ?? 0);
    return { name, moment: { fromMs, toMs }, detail: 'found when the watch restarted' };
  }
  const monitoredMs = monitoredUntilMs(view, taker);
  if (monitoredMs === undefined) return unobservedStep(name, `${taker} was not watched`);
  return { name, moment: { fromMs: monitoredMs }, detail: 'not during the fault' };
}

/**
 * Returns until when the addresses of a host were monitored during the fault, or undefined if they were not monitored after the injection.
 */
function monitoredUntilMs({ record, injection, untilMs }: FailoverContext, host: string): number | undefined {
  const events = [...eventsOfType(record.events, 'vip.address'), ...eventsOfType(record.events, 'power')];
  const { stretches } = buildVipTimeline(events, vipHostsOf(record), untilMs);
  const last = stretches.findLast(({ unmonitored }) => !unmonitored.includes(host));
  return last && last.toMs > injection.toMs ? last.toMs : undefined;
}

function gratuitousArpStep(view: FailoverContext, taker: string): FailoverStep {
  const name = 'gratuitous ARP on the wire';
  const capture = packetCaptureEnd(view);
  if (typeof capture !== 'number') return unobservedStep(name, capture.missing);
  if (!firstActivityAsMaster(view, taker)) return unobservedStep(name, `${taker} did not take over`);
  const { record, injection } = view;
  const announced = sortedByTime(eventsOfType(record.events, 'arp.gratuitous')).find(
    ({ host, atMs }) => host === taker && atMs >= injection.fromMs && atMs <= capture,
  );
  if (!announced) return { name, moment: { fromMs: capture }, detail: 'none captured' };
  return observedStep(name, announced, view.observer, { detail: `from ${announced.linkAddress}` });
}

function arpEntryStep(view: FailoverContext, taker: string): FailoverStep {
  const name = `observer's ARP entry points to ${taker}`;
  const { record, injection, untilMs } = view;
  const entries = sortedByTime(eventsOfType(record.events, 'arp.entry'));
  if (entries.length === 0) return unobservedStep(name, 'the ARP entry was not watched');
  if (!firstActivityAsMaster(view, taker)) return unobservedStep(name, `${taker} did not take over`);
  const pointing = entries.find(
    ({ host, atMs }) => host === taker && atMs >= injection.fromMs && atMs <= untilMs,
  );
  if (pointing) {
    const detail = `state ${pointing.state ?? 'unknown'}`;
    return observedStep(name, pointing, view.observer, { detail });
  }
  const last = entries.findLast(({ atMs }) => atMs <= untilMs);
  const detail = `it pointed to ${last?.host ?? 'no host'} during the fault`;
  return { name, moment: { fromMs: untilMs }, detail };
}
