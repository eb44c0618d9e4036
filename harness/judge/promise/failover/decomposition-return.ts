// Computes the failover steps after the healing: the old holder's apiserver recovers, and that host takes the VIP back.
import { vipFailbackLimit } from '../../../model/vrrp-failover.ts';
import { whyGuardStopsKeepalived } from '../../../model/guard.ts';
import { eventsOfType, probeSeriesOf, vrrpInstancesAt } from '../../timeline/scenario-view.ts';
import { sortedByTime } from '../../timeline/streaks.ts';
import { vipHoldersAt } from '../../timeline/vip-view.ts';
import { observedStep, sourceClockOf, type FailoverStep } from './decomposition-term.ts';
import type { FailoverContext } from './decomposition-view.ts';

/**
 * Empty if the VIP does not have to move back: the fault is still active, the VIP never left or is already back, or the old holder does not
 * preempt.
 */
export function failbackSteps(view: FailoverContext): FailoverStep[] {
  const { departure, healedMs, record, injection, endMs } = view;
  const instances = vrrpInstancesAt(record, injection.fromMs);
  if (!departure || !instances || healedMs === undefined) return [];
  const { holder } = departure;
  const byGuard = whyGuardStopsKeepalived(record.run.topology, view.damage, holder) !== undefined;
  const budget = vipFailbackLimit(instances, holder, byGuard);
  const after = sortedByTime(eventsOfType(record.events, 'vip.address')).filter(
    ({ atMs }) => atMs > injection.fromMs,
  );
  const hasLeft = after.some(({ host, present }) => present && host !== holder);
  const isBack =
    vipHoldersAt(record, healedMs).includes(holder) &&
    !after.some(({ host, source, atMs }) => host === holder && source === 'event' && atMs > healedMs);
  if (!budget || !hasLeft || isBack) return [];

  const ready = apiserverReadyStep(view, holder, healedMs);
  const back = after.find(({ host, present, atMs }) => present && host === holder && atMs > healedMs);
  const name = `VIP back on ${holder}`;
  const given: FailoverStep = back
    ? observedStep(name, back, holder, { detail: 'the kernel told' })
    : { name, moment: { fromMs: endMs }, detail: 'not before the end of the record' };
  return [...(ready ? [ready] : []), given];
}

/** Returns the step in which the old holder's apiserver is ready again, or undefined if it had no outage or was not probed. */
function apiserverReadyStep(
  { record, observer }: FailoverContext,
  holder: string,
  healedMs: number,
): FailoverStep | undefined {
  const series = probeSeriesOf(record).find(
    ({ definition: { capability, host } }) => capability === 'apiserver' && host === holder,
  );
  const outage = series?.outages.find(
    ({ startMs, endMs = Infinity }) => startMs <= healedMs && endMs > healedMs,
  );
  if (!series || outage?.endMs === undefined) return undefined;
  return {
    name: `apiserver of ${holder} ready again`,
    moment: { fromMs: outage.lastFailedMs, toMs: outage.endMs },
    stamped: sourceClockOf(observer, outage),
    detail: `${series.definition.name}; its power or process was given back before`,
  };
}
