// Computes the outages that are allowed when a host comes back and takes the VIP or serves again. An outage is allowed only in the window
// that the recorded event opens.
import { hasVrrp, isApiServedByVipHolder } from '../../domain/facts.ts';
import { sumOfTermsMs, limitTerm, type TimeLimitTerms } from '../../model/time-limit.ts';
import { DEAD_CONNECTION_TIMEOUT_TERMS, MAX_ETCD_CHECK_DELAY_MS } from '../../model/timers.ts';
import { vipHandoverTerms, allowedOutageMs } from '../../model/worst-case.ts';
import { CAPABILITIES_THROUGH_VIP } from '../../record/capabilities.ts';
import type { ScenarioRecord, VipAddressEvent } from '../../record/events.ts';
import { memoize } from '../../util/memoize.ts';
import { impactPredictorAt } from './expectations/predictions.ts';
import {
  eventsOfType,
  type InjectedFault,
  injectedFaults,
  vrrpInstancesAt,
  probeSeriesOf,
} from '../timeline/scenario-view.ts';
import { spanLengthMs, type Span } from '../timeline/span.ts';
import { arpTimelineOf, vipHoldersAt } from '../timeline/vip-view.ts';
import { isInWindow, windowAfter } from '../timeline/window.ts';
import type { OutageAllowance, PromiseContext } from './promise.ts';
import {
  healingSpan,
  readyTimesByHost,
  ETCD_RECONNECTION_TERM_NAME,
  etcdReconnectMs,
  steadyAfterMs,
} from './recovery-deadline.ts';

/** Events this close to a phase count for it, because an outage and its cause can fall on different sides of a phase boundary. */
const PHASE_MARGIN_MS = 1_500;
/** kube-vip repeats its gratuitous ARP at this interval (kube-vip, pkg/vip: arpBroadcastRate). */
const KUBE_VIP_GARP_INTERVAL_MS = 3_000;

export function allowancesForHostReturn(subject: PromiseContext): readonly OutageAllowance[] {
  const { capability, task } = subject.series.definition;
  // The former holder cannot close the kubelets' connections (test/fixtures/runs/cases/pods-pending-after-a-late-failback.jsonl.gz).
  if (task === 'new-pod' && subject.phase.kind === 'return') {
    const because = 'kubelets must connect again when the VIP returns';
    const terms = DEAD_CONNECTION_TIMEOUT_TERMS;
    return [{ terms, windows: vipFailbackWindows(subject, terms), because }];
  }
  if (!CAPABILITIES_THROUGH_VIP.has(capability)) return [];
  return [
    vipFailbackAllowance,
    endOfSplitAllowances,
    etcdReconnectionAllowance,
    apiserverRejoinAllowance,
  ].flatMap((of) => of(subject) ?? []);
}

function phaseSpanWithMargin({ phase }: PromiseContext): Span {
  return { fromMs: phase.fromMs - PHASE_MARGIN_MS, toMs: phase.untilMs + PHASE_MARGIN_MS };
}

/**
 * Returns when the VIP moved to the target of an earlier fault.
 * @param hosts if given, only moves to these hosts count
 */
export function vipFailbacksMs(subject: PromiseContext, hosts?: readonly string[]): readonly number[] {
  const wasHit = ({ host, atMs }: VipAddressEvent): boolean =>
    injectedFaults(subject.record).some(
      ({ prepared, injected }) => injected.toMs < atMs && prepared.target.split(',').includes(host),
    );
  return vipTakeovers(subject)
    .filter((one) => (hosts?.includes(one.host) ?? true) && wasHit(one))
    .map(({ atMs }) => atMs);
}

function vipFailbackWindows(subject: PromiseContext, timer: TimeLimitTerms): readonly Span[] {
  return vipFailbacksMs(subject).map((atMs) => windowAfter(atMs, sumOfTermsMs(timer)));
}

function vipTakeovers(subject: PromiseContext): readonly VipAddressEvent[] {
  return eventsOfType(subject.record.events, 'vip.address').filter(
    ({ present, source, atMs }) =>
      present && source === 'event' && isInWindow(atMs, phaseSpanWithMargin(subject)),
  );
}

/** Returns the times at which the target of a healed fault took the VIP, or another host gave it up. */
function vipReturnTimesMs({ record, phase }: PromiseContext): readonly number[] {
  return eventsOfType(record.events, 'vip.address')
    .filter(({ source, atMs }) => source === 'event' && atMs >= phase.fromMs && atMs <= phase.untilMs)
    .filter(
      ({ host, present }) => present === phase.recovering.some(({ prepared }) => prepared.target === host),
    )
    .map(({ atMs }) => atMs);
}

/**
 * Returns a window for each time that clients were sent to another VIP holder.
 * @param isSplit whether two hosts keep announcing the VIP
 */
export function vipHandoverWindows(subject: PromiseContext, timerMs: number, isSplit: boolean): Span[] {
  const time = phaseSpanWithMargin(subject);
  const windowsOf = (timesMs: readonly number[]): Span[] => timesMs.map((atMs) => windowAfter(atMs, timerMs));
  const takenMs = vipTakeovers(subject).map(({ atMs }) => atMs);
  const entries = eventsOfType(subject.record.events, 'arp.entry').filter(({ host }) => host !== undefined);
  if (entries.length === 0) {
    // Without ARP entries, the record does not show when the announcements of two holders arrived.
    const announcements = isSplit ? Math.ceil((2 * spanLengthMs(time)) / garpIntervalMs(subject)) : 0;
    return [...windowsOf(takenMs), ...Array.from({ length: announcements }, () => time)];
  }
  const changesMs = entries
    .filter(
      ({ host, atMs }, index) => index > 0 && host !== entries[index - 1]?.host && isInWindow(atMs, time),
    )
    .map(({ atMs }) => atMs);
  const movesMs = isSplit ? takenMs : vipFailbacksMs(subject);
  return windowsOf(changesMs.length >= movesMs.length ? changesMs : movesMs);
}

/** Returns the longest time between two gratuitous ARPs of a holder, or Infinity if the holder does not repeat them. */
function garpIntervalMs({ record, phase }: PromiseContext): number {
  if (!hasVrrp(record.run.topology)) return KUBE_VIP_GARP_INTERVAL_MS;
  return (
    1000 * Math.max(...phase.instances.map(({ garpMasterRefreshS = 0 }) => garpMasterRefreshS)) || Infinity
  );
}

/** The model's predictions under each fault alone. */
const predictionsByFault = memoize(
  (record: ScenarioRecord) =>
    new Map(
      injectedFaults(record).map(({ prepared, effect, beganMs }) => {
        const predict = impactPredictorAt(record, vrrpInstancesAt(record, beganMs) ?? [], beganMs);
        return [prepared, predict(effect ? [effect] : [])] as const;
      }),
    ),
  ({ events }) => events.length,
);

/** Returns the faults under which two hosts may have held the VIP. */
function faultsThatMaySplitVip(record: ScenarioRecord): readonly InjectedFault[] {
  return injectedFaults(record).filter(({ prepared }) =>
    predictionsByFault(record)
      .get(prepared)
      ?.some(({ capability, expected }) => capability === 'vip-unique' && expected !== 'must-not-fail'),
  );
}

function isRecoveringFromVipSplit({ record, phase }: PromiseContext): boolean {
  return faultsThatMaySplitVip(record).some((fault) => phase.recovering.includes(fault));
}

function vipFailbackAllowance(subject: PromiseContext): OutageAllowance | undefined {
  const { record, phase, prediction } = subject;
  const because = 'connections break when the VIP returns';
  const terms = vipHandoverTerms(phase.instances);
  if (phase.recovering.length > 0 && (hasVrrp(record.run.topology) || isRecoveringFromVipSplit(subject))) {
    const seen = vipHandoverWindows(subject, sumOfTermsMs(terms), false);
    const isUnseen = seen.length === 0 && isRecoveringFromVipSplit(subject) && !arpTimelineOf(record);
    const windows = isUnseen ? [recoveryWindow(subject, sumOfTermsMs(terms))] : seen;
    return { terms, windows, because, isHandover: true };
  }
  if (!hasVrrp(record.run.topology)) return undefined;
  // During a maintenance step, kubeadm may still be working on the host that gets the VIP back
  // (test/fixtures/runs/recorded/v1.33.4-upgrade-control-plane.jsonl.gz).
  const step = phase.fault?.prepared.changes ? prediction.terms : [];
  return sumOfTermsMs(step) > sumOfTermsMs(terms)
    ? { terms: step, windows: vipFailbackWindows(subject, step), because }
    : { terms, windows: vipFailbackWindows(subject, terms), because, isHandover: true };
}

/** Returns the window from the start of the phase until the cluster is steady. */
function recoveryWindow({ record, phase }: PromiseContext, timerMs: number): Span {
  const steadyMs = Math.max(...phase.recovering.map((fault) => steadyAfterMs(record, healingSpan(fault))));
  return windowAfter({ fromMs: phase.fromMs, toMs: steadyMs }, timerMs);
}

/**
 * When one of two holders gives up the VIP, the other holder has no reason to announce it, so clients wait for the next gratuitous ARP
 * (test/fixtures/runs/cases/clients-after-a-split.jsonl.gz). The wait can begin while both hosts have the VIP
 * (announces-and-gives-way.jsonl.gz), also while a link still flaps (vip-returns-too-early.jsonl.gz). If the fault drops that ARP, clients
 * wait until the holder is replaced (split-ends-during-the-fault.jsonl.gz). The wait can follow the first loss of the holder without a pause,
 * if a balancer still uses its apiserver (split-ends-during-the-failover.jsonl.gz).
 */
function endOfSplitAllowances(subject: PromiseContext): readonly OutageAllowance[] {
  const { record, phase, prediction } = subject;
  const longestMs = garpIntervalMs(subject) + (prediction.atWorst?.ms ?? 0);
  const isHealed = isRecoveringFromVipSplit(subject);
  const isSplit =
    hasVrrp(record.run.topology) &&
    faultsThatMaySplitVip(record).some((fault) => phase.inForce.includes(fault));
  if (longestMs === Infinity || !(isHealed || isSplit)) return [];
  const handover = vipHandoverTerms(phase.instances);
  const stretches = arpTimelineOf(record)?.stretches ?? [];
  const because = 'clients learn the remaining holder of the VIP from its next gratuitous ARP';
  const waits = eventsOfType(record.events, 'vip.address')
    .filter(({ present, source, atMs }) => !present && source === 'event' && atMs <= phase.untilMs)
    .filter((release) => isHealed || isReleaseUnannounced(subject, release))
    .map(({ host, atMs }): Span => {
      // A host that is cut off again takes the VIP beside the working holder, which does not end the wait of its clients.
      const learned = stretches.find(
        (one) =>
          one.toMs > atMs &&
          (isHealed
            ? one.state === 'fresh'
            : one.host !== host || (one.state === 'fresh' && !one.isHeldElsewhere)),
      );
      return {
        fromMs: Math.max(atMs, phase.fromMs),
        toMs: Math.min(learned?.fromMs ?? Infinity, phase.untilMs),
      };
    });
  return waits
    .filter(
      (wait, index) => spanLengthMs(wait) > sumOfTermsMs(handover) && wait.toMs !== waits[index - 1]?.toMs,
    )
    .map((wait) => {
      const untilAnnounced = limitTerm(
        'wait for the next gratuitous ARP',
        Math.min(spanLengthMs(wait), longestMs),
      );
      const sinceMs = wait.fromMs - phase.fromMs;
      const isInFailover = phase.kind === 'fault' && sinceMs <= (prediction.atWorst?.ms ?? 0);
      const bothMs = isInFailover ? sinceMs : Math.min(sinceMs, sumOfTermsMs(handover));
      return {
        terms: [...limitTerm('both hosts have the VIP', bothMs), ...untilAnnounced],
        windows: [windowAfter(wait.fromMs, sumOfTermsMs(untilAnnounced), bothMs)],
        because,
      };
    });
}

/**
 * Whether one of two holders gave up the VIP, and the other holder sent no gratuitous ARP. If it did send one and clients still went to the
 * wrong host, the cause brief-takeover applies instead.
 */
function isReleaseUnannounced({ record, phase }: PromiseContext, { host, atMs }: VipAddressEvent): boolean {
  const nearMs = sumOfTermsMs(vipHandoverTerms(phase.instances));
  const sent = eventsOfType(record.events, 'arp.gratuitous').filter((one) => one.atMs <= atMs + nearMs);
  return (
    vipHoldersAt(record, atMs - 1).length > 1 &&
    sent.at(-1)?.host === host &&
    sent.every((one) => one.host === host || one.atMs < atMs - nearMs)
  );
}

/** Allows for the time that an apiserver that was cut off needs to reconnect to etcd, once clients use that apiserver again. */
function etcdReconnectionAllowance(subject: PromiseContext): OutageAllowance | undefined {
  const { record, phase, series } = subject;
  const isDirect = isApiServedByVipHolder(record.run.topology);
  if (series.definition.capability === 'api') return undefined;
  const backMs = isDirect ? vipReturnTimesMs(subject)[0] : phase.fromMs;
  const cutOff = phase.recovering.filter(({ effect }) => effect?.cuts !== undefined);
  const ms = Math.max(
    0,
    ...cutOff.map((one) => healingSpan(one).toMs + etcdReconnectMs(one) - (backMs ?? Infinity)),
  );
  const because = 'an apiserver that was cut off may need as long again to reach etcd';
  if (backMs === undefined || ms === 0) return undefined;
  return { terms: limitTerm(ETCD_RECONNECTION_TERM_NAME, ms), windows: [windowAfter(backMs, ms)], because };
}

/**
 * A load balancer may use a returning apiserver as soon as it listens. Until that apiserver is ready, clients may fail for as long as they
 * did when it was lost. That explains nothing once the cluster is steady, or while an apiserver fails that no fault has hit.
 */
function apiserverRejoinAllowance({
  record,
  phase,
  predictionUnder,
}: PromiseContext): OutageAllowance | undefined {
  if (isApiServedByVipHolder(record.run.topology)) return undefined;
  const starts = phase.recovering.map((fault) => {
    const healing = healingSpan(fault);
    const isHit = (host = ''): boolean =>
      [...phase.inForce, ...phase.recovering].some((one) => mayStopApiserver(record, one, host));
    const readyMs = [...readyTimesByHost(record, 'apiserver', healing)].flatMap(([host, atMs]) =>
      isHit(host) ? atMs : [],
    );
    const othersFailMs = probeSeriesOf(record).flatMap(
      ({ definition: { capability, host, timeoutMs }, streaks }) =>
        capability === 'apiserver' && !isHit(host)
          ? streaks.flatMap(({ startMs, lastFailedMs, lowerMs }) => {
              if (startMs > healing.fromMs) return lowerMs > timeoutMs ? startMs : [];
              return lastFailedMs > healing.toMs + MAX_ETCD_CHECK_DELAY_MS ? healing.toMs : [];
            })
          : [],
    );
    const startedMs = readyMs.length === 0 ? Infinity : Math.max(...readyMs);
    const endMs = Math.min(startedMs, steadyAfterMs(record, healing), ...othersFailMs);
    const lost = predictionUnder(fault);
    return { endMs, costMs: Math.min(endMs - phase.fromMs, (lost && allowedOutageMs(lost)) ?? 0) };
  });
  const costly = starts.filter(({ costMs }) => costMs > 0);
  if (costly.length === 0) return undefined;
  return {
    terms: limitTerm('start of the apiserver', Math.max(...costly.map(({ costMs }) => costMs))),
    windows: [{ fromMs: phase.fromMs, toMs: Math.max(...costly.map(({ endMs }) => endMs)) }],
    because: 'a balancer may use an apiserver that is not ready yet',
  };
}

function mayStopApiserver(record: ScenarioRecord, { prepared }: InjectedFault, host: string): boolean {
  const predictions = predictionsByFault(record).get(prepared) ?? [];
  return predictions.some(({ capability, works }) => capability === `apiserver ${host}` && works !== true);
}
