// Finds the outages that lasted until a host had booted. A lab's host boots in seconds and a real one in minutes, so the length of such an
// outage says nothing about production.
import { capabilityMeasuredBy } from '../../model/prediction.ts';
import { allowedOutageMs } from '../../model/worst-case.ts';
import { CAPABILITIES_THROUGH_VIP } from '../../record/capabilities.ts';
import type { ScenarioRecord } from '../../record/events.ts';
import { omit } from '../../util/omit.ts';
import type { ClientOutage } from '../result/violations.ts';
import { type Boot, bootsOf } from '../timeline/boots.ts';
import { endOfOutage } from '../timeline/endings.ts';
import type { Outage } from '../timeline/outages.ts';
import {
  eventsOfType,
  injectedFaults,
  probeDetectionMs,
  type ProbeSeries,
  probeSeriesOf,
  vrrpInstancesAt,
} from '../timeline/scenario-view.ts';
import { isInWindow } from '../timeline/window.ts';
import { effectsOfFaults, impactPredictorAt } from './expectations/predictions.ts';
import { outageLimitMs } from './limits.ts';
import { limitsInForce } from './limits-in-force.ts';

/** Returns an outage with the way in which it ended. */
export function toClientOutage(record: ScenarioRecord, series: ProbeSeries, outage: Outage): ClientOutage {
  const ended = endOfOutage(record, series, outage);
  const isUntilBoot = ended.end === 'by itself' && bootsAwaited(record, series, outage).length > 0;
  return isUntilBoot ? { ...ended, end: 'with the boot' } : ended;
}

/** Returns the boots for which the clients had to wait. It is empty if the outage was only a failover. */
export function bootsAwaited(record: ScenarioRecord, series: ProbeSeries, outage: Outage): readonly Boot[] {
  const { definition } = series;
  const { startMs, lastFailedMs, endMs = Infinity, lowerMs } = outage;
  if (!record.run.topology.cluster.isLab || lowerMs <= definition.timeoutMs) return [];
  const all = bootsOf(record);
  const first = all.find(({ toMs }) => isInWindow(toMs, { fromMs: startMs, toMs: lastFailedMs }));
  if (!first) return [];
  const together = all.filter((boot) => isInWindow(first.toMs, boot));
  const isApi = CAPABILITIES_THROUGH_VIP.has(definition.capability);
  const hasWaited = together.some((boot) => (isApi ? servesApiAgainMs(record, boot) : boot.toMs) <= endMs);
  const failoverMs = failoverWithoutMs(record, series, together, startMs);
  if (failoverMs === undefined) return together;
  // A slower boot cannot make a failover longer than its promise.
  const isBounded =
    lowerMs <= failoverMs && failoverMs <= (outageLimitMs(limitsInForce(record), definition) ?? Infinity);
  return hasWaited && !isBounded ? together : [];
}

/**
 * Returns how long the design lets clients wait if these hosts stay away, which is Infinity if that is unknown. Returns undefined if the
 * design does not work without them.
 */
function failoverWithoutMs(
  record: ScenarioRecord,
  { definition }: ProbeSeries,
  boots: readonly Boot[],
  startMs: number,
): number | undefined {
  const beforeMs = Math.min(startMs, ...boots.map(({ fromMs }) => fromMs)) - definition.timeoutMs;
  const inForce = injectedFaults(record).filter(
    ({ beganMs, healingMs = Infinity }) => beganMs <= startMs && startMs < healingMs,
  );
  const predict = impactPredictorAt(record, vrrpInstancesAt(record, beforeMs) ?? [], beforeMs);
  const prediction = predict([
    ...effectsOfFaults(inForce).map((effect) => omit(effect, 'hostsComeBack')),
    { hostsDown: boots.map(({ host }) => host) },
  ]).find(({ capability }) => capability === capabilityMeasuredBy(definition));
  if (prediction?.works === false) return undefined;
  return ((prediction && allowedOutageMs(prediction)) ?? Infinity) + probeDetectionMs(definition);
}

/** Returns when the host's apiserver or etcd member answered again. Any other host serves only when it has the VIP. */
function servesApiAgainMs(record: ScenarioRecord, { host, toMs }: Boot): number {
  const servers = probeSeriesOf(record).filter(
    ({ definition }) => definition.host === host && ['apiserver', 'etcd'].includes(definition.capability),
  );
  if (servers.length > 0)
    return Math.min(
      ...servers.map(({ samples }) => samples.find(({ ok, atMs }) => ok && atMs > toMs)?.atMs ?? Infinity),
    );
  const taken = eventsOfType(record.events, 'vip.address').find(
    (one) => one.host === host && one.present && one.atMs >= toMs,
  );
  return taken?.atMs ?? Infinity;
}
