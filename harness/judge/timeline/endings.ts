// Finds how an outage ended. Only an outage that ended by itself has a length that says something about the cluster.
import type { FaultEffect, ScenarioRecord } from '../../record/events.ts';
import { endingPauseMs } from '../../record/failure-groups.ts';
import { drillPlanOf } from './drill-view.ts';
import { eventsOfType, type InjectedFault, injectedFaults, type ProbeSeries } from './scenario-view.ts';
import type { ClientOutage } from '../result/violations.ts';
import { type Outage, outageBetween, outagesOf, partialFailureShare } from './outages.ts';

/** A healing breaks the requests in flight, so failures that begin less than a timeout, or this time, before it may be its effect. */
const MAX_IN_FLIGHT_MS = 3_000;
/** holdfast records that it has cleared stale ARP entries up to this long after it began to. */
const ARP_FLUSH_MS = 1_000;

export function endOfOutage(record: ScenarioRecord, series: ProbeSeries, outage: Outage): ClientOutage {
  const { startMs, endMs, lowerMs, upperMs } = outage;
  const seen = { startMs, lowerMs, upperMs, failedShare: partialFailureShare(outage) };
  // An interrupted scenario did not wait for the recovery.
  const isComplete = record.finished !== undefined && record.finished.error === undefined;
  if (endMs === undefined) return { ...seen, end: 'not ended', ...(!isComplete && { isCutOff: true }) };
  // The repair is what a drill tests, so the outage has its real length.
  if (drillPlanOf(record)) return { ...seen, end: 'by itself' };
  const repairMs = [
    ...injectedFaults(record).map(repairStartMs),
    ...eventsOfType(record.events, 'vip.misled').map(({ atMs }) => atMs - ARP_FLUSH_MS),
  ]
    .toSorted((one, other) => one - other)
    .findLast((atMs) => wasOpenAt(atMs, series, outage));
  if (repairMs === undefined) return { ...seen, end: 'by itself' };
  // If all requests failed until the repair, those that succeed during the recovery do not make it a partial outage.
  const isTotal =
    partialFailureShare(outageBetween(series.samples, startMs, repairMs) ?? outage) === undefined;
  return { ...seen, ...(isTotal && { failedShare: undefined }), end: 'with the repair', repairMs };
}

/** Whether the outage would have no end if the record had stopped at that time. */
function wasOpenAt(
  atMs: number,
  { definition, samples }: ProbeSeries,
  { startMs, endMs = Infinity, failures, samples: all }: Outage,
): boolean {
  if (
    startMs > atMs - Math.min(definition.timeoutMs, MAX_IN_FLIGHT_MS) ||
    endMs < atMs - endingPauseMs(definition)
  )
    return false;
  if (endMs >= atMs || failures === all) return endMs >= atMs;
  const before = samples.filter((one) => one.atMs >= startMs && one.atMs < atMs);
  const last = outagesOf(before, definition).at(-1);
  return last !== undefined && last.startMs < endMs && last.endMs === undefined;
}

/** Returns when holdfast began to repair a fault, or Infinity if it did not, or the fault needed no repair. */
export function repairStartMs({ healingMs = Infinity, effect }: InjectedFault): number {
  return effect && endsWithoutRepair(effect) ? Infinity : healingMs;
}

/** Whether a fault ends without a repair, as when a host reboots or a process is restarted. */
function endsWithoutRepair(effect: FaultEffect): boolean {
  const { hostsDown = [], hostsComeBack = [], processesDown = [], hostsFrozen, cuts, impaired } = effect;
  return (
    hostsDown.every((host) => hostsComeBack.includes(host)) &&
    processesDown.every(({ comesBack }) => comesBack) &&
    [hostsFrozen, cuts, impaired].every((list = []) => list.length === 0) &&
    !effect.etcdRefusesWrites &&
    !effect.podsRefused
  );
}
