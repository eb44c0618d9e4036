// Derives from captured adverts which hosts acted as VRRP master. This complements the addresses that the hosts report.
import type { PacketCaptureEvent, VrrpAdvert } from '../../record/events.ts';
import { sortedByTime } from './streaks.ts';
import { type Span, spansBetween } from './span.ts';

/** One sender of adverts for one virtual router. */
export interface VrrpAdvertSender {
  /** The host's name, or the address of an unknown host. */
  readonly sender: string;
  readonly virtualRouterId: number;
  /** The number of adverts, including the priority-0 adverts that keepalived sends when it stops. */
  readonly adverts: number;
  readonly lastMs: number;
  /** The periods in which this sender advertised regularly. Each period ends with priority 0 or with silence. */
  readonly reigns: readonly Span[];
}

/** A period in which at least two senders acted as master of the same virtual router. */
export interface DualMasterPeriod extends Span {
  readonly virtualRouterId: number;
  readonly senders: readonly string[];
}

export interface AdvertTimeline {
  readonly advertisers: readonly VrrpAdvertSender[];
  /** The periods in which packets were captured. Nothing is known about other times. */
  readonly captured: readonly Span[];
  readonly dual: readonly DualMasterPeriod[];
}

/** @returns undefined when no packets were captured */
export function buildAdvertTimeline(
  events: readonly (VrrpAdvert | PacketCaptureEvent)[],
  endMs: number,
): AdvertTimeline | undefined {
  const captured = capturedSpans(sortedByTime(events.filter((event) => event.type === 'capture')), endMs);
  if (captured.length === 0) return undefined;
  const adverts = sortedByTime(events.filter((event) => event.type === 'vrrp.advert'));
  // The start and end of the capture are timestamped by holdfast's clock.
  const clockUncertaintyMs = adverts.reduce(
    (most, { uncertaintyMs = 0 }) => Math.max(most, uncertaintyMs),
    0,
  );
  const monitored = captured.map(({ fromMs, toMs }) => ({
    fromMs: fromMs - clockUncertaintyMs,
    toMs: toMs + clockUncertaintyMs,
  }));
  const senderOf = ({ host, source }: VrrpAdvert): string => host ?? source;
  const bySender = Map.groupBy(adverts, (advert) => `${advert.virtualRouterId} ${senderOf(advert)}`);
  const senders = [...bySender.values()].flatMap((own): VrrpAdvertSender[] => {
    const last = own.at(-1);
    if (!last) return [];
    const { virtualRouterId, atMs: lastMs } = last;
    const reigns = vrrpMasterPeriods(own, monitored);
    return [{ sender: senderOf(last), virtualRouterId, adverts: own.length, lastMs, reigns }];
  });
  return { advertisers: senders, captured, dual: findDualMasterPeriods(senders) };
}

function capturedSpans(captures: readonly PacketCaptureEvent[], endMs: number): Span[] {
  const spans: Span[] = [];
  let fromMs: number | undefined;
  for (const { state, atMs } of captures) {
    if (state === 'started') fromMs ??= atMs;
    else {
      if (fromMs !== undefined && atMs > fromMs) spans.push({ fromMs, toMs: atMs });
      fromMs = undefined;
    }
  }
  if (fromMs !== undefined && endMs > fromMs) spans.push({ fromMs, toMs: endMs });
  return spans;
}

/**
 * A sender counts as stopped after this many advert intervals of silence, as it does for its backups (Master_Down_Interval, RFC 5798
 * section 6.1).
 */
const MASTER_DOWN_INTERVALS = 3;
/** The kernel's packet timestamps may lie slightly outside the recorded start and end of the capture. */
const CAPTURE_TOLERANCE_MS = 2;

function vrrpMasterPeriods(adverts: readonly VrrpAdvert[], captured: readonly Span[]): Span[] {
  const reigns: Span[] = [];
  let previous: VrrpAdvert | undefined;
  for (const advert of adverts) {
    const reign = reigns.at(-1);
    if (reign && previous && previous.priority > 0 && continuesMasterPeriod(previous, advert, captured)) {
      reigns[reigns.length - 1] = { fromMs: reign.fromMs, toMs: advert.atMs };
    } else if (advert.priority > 0) reigns.push({ fromMs: advert.atMs, toMs: advert.atMs });
    previous = advert;
  }
  return reigns;
}

function continuesMasterPeriod(previous: VrrpAdvert, next: VrrpAdvert, captured: readonly Span[]): boolean {
  const isCaptured = captured.some(
    ({ fromMs, toMs }) =>
      fromMs <= previous.atMs + CAPTURE_TOLERANCE_MS && next.atMs <= toMs + CAPTURE_TOLERANCE_MS,
  );
  return isCaptured && next.atMs - previous.atMs <= MASTER_DOWN_INTERVALS * 1000 * previous.advertIntervalS;
}

/** Returns the periods in which several senders were master of the same virtual router, split wherever a sender starts or stops. */
function findDualMasterPeriods(senders: readonly VrrpAdvertSender[]): DualMasterPeriod[] {
  const routers = Map.groupBy(senders, ({ virtualRouterId }) => virtualRouterId);
  return [...routers].flatMap(([virtualRouterId, own]) => {
    const edges = own.flatMap(({ reigns }) => reigns.flatMap(({ fromMs, toMs }) => [fromMs, toMs]));
    return spansBetween(edges).flatMap(({ fromMs, toMs }) => {
      const present = own.filter(({ reigns }) =>
        reigns.some((reign) => reign.fromMs <= fromMs && toMs <= reign.toMs),
      );
      const names = present.map(({ sender }) => sender);
      return names.length >= 2 ? [{ fromMs, toMs, virtualRouterId, senders: names }] : [];
    });
  });
}
