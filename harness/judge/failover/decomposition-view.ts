// Collects the data that the breakdown of a failover needs from a record: the fault, the observed time and the expected move of the VIP.
import type { FaultInjected, ScenarioRecord } from '../../record/events.ts';
import { type Damage, damageOf } from '../../model/damage.ts';
import type { Departure } from '../../model/departure.ts';
import { eventsOfType, injectedFaults, recordEndMs } from '../scenario-view.ts';
import { inOrder } from '../timelines/series.ts';
import type { Moment } from '../result.ts';
import { failoverPremise } from './premise.ts';

export interface FailureView {
  readonly record: ScenarioRecord;
  /** The observer's host name, which identifies its clock. */
  readonly observer: string;
  readonly injection: FaultInjected;
  /** When the healing started. Undefined if the fault was never healed. */
  readonly healedMs: number | undefined;
  /** The end of the failover: the start of the healing, or else the end of the record. */
  readonly untilMs: number;
  readonly endMs: number;
  readonly damage: Damage;
  /** Hosts that are down or isolated. */
  readonly lostHosts: readonly string[];
  /** How the VIP is expected to leave its holder. Undefined if the fault does not move the VIP, or if that is uncertain. */
  readonly departure: Departure | undefined;
}

/** Returns the context of the first injected fault, or undefined if no fault was injected. */
export function failureView(record: ScenarioRecord): FailureView | undefined {
  const [fault] = injectedFaults(record);
  if (!fault) return undefined;
  const { injected, healingMs: healedMs, effect = {} } = fault;
  const premise = failoverPremise(record, fault);
  const damage = damageOf([effect]);
  const names = record.run.topology.hosts.map(({ name }) => name);
  const endMs = recordEndMs(record);
  return {
    record,
    observer: record.run.topology.observer.name,
    injection: injected,
    healedMs,
    untilMs: healedMs ?? endMs,
    endMs,
    damage,
    lostHosts: names.filter(
      (name) => !damage.runs(name) || names.every((other) => other === name || !damage.linked(name, other)),
    ),
    departure: 'missing' in premise ? undefined : premise.departure,
  };
}

/** Returns until when packets were captured after the injection, or the reason why the capture cannot be used. */
export function captureUntil({
  record,
  injection,
  untilMs,
}: FailureView): number | { readonly missing: string } {
  const changes = inOrder(eventsOfType(record.events, 'capture'));
  const state = changes.findLast(({ atMs }) => atMs <= injection.fromMs)?.state;
  if (state !== 'started') return { missing: 'the wire was not captured' };
  const stopped = changes.find(({ atMs, state: next }) => atMs > injection.fromMs && next === 'stopped');
  if ((stopped?.dropped ?? 0) > 0) return { missing: `the capture lost ${stopped?.dropped} packets` };
  return Math.min(untilMs, stopped?.atMs ?? untilMs);
}

export function isClusterWatched({ record }: FailureView, atMs: number): boolean {
  const last = inOrder(eventsOfType(record.events, 'cluster.watch')).findLast((watch) => watch.atMs <= atMs);
  return last?.change === 'opened';
}

/** A new watch first lists the current state, so events within this time of its start may report older changes. */
const LISTING_MS = 5_000;

/**
 * Returns when a change that the watch reported really happened: at `atMs`, or, if the watch had just reopened, at any time since the
 * previous watch closed.
 * @param earlier previous events for the same object
 */
export function changeMoment(
  view: FailureView,
  atMs: number,
  earlier: readonly { readonly atMs: number }[],
): Moment {
  const watches = inOrder(eventsOfType(view.record.events, 'cluster.watch')).filter(
    (watch) => watch.atMs <= atMs,
  );
  const opened = watches.findLast(({ change }) => change === 'opened');
  if (!opened || atMs - opened.atMs > LISTING_MS) return { fromMs: atMs, toMs: atMs };
  if (earlier.some((event) => event.atMs >= opened.atMs)) return { fromMs: atMs, toMs: atMs };
  const closed = watches.findLast(({ change, atMs: at }) => change === 'closed' && at <= opened.atMs);
  return { fromMs: Math.max(view.injection.fromMs, closed?.atMs ?? opened.atMs), toMs: atMs };
}
