// The data that a decomposition needs from a record: the fault, the observed time and the expected failover.
import type { FaultInjected, ScenarioRecord } from '../../record/events.ts';
import { type Damage, damageOf } from '../../model/damage.ts';
import type { Departure } from '../../model/departure.ts';
import { eventsOfType, injectedFaults, recordEndMs } from '../scenario-view.ts';
import { inOrder } from '../timelines/series.ts';
import type { Moment } from '../result.ts';
import { failoverPremise } from './premise.ts';

export interface FailureView {
  readonly record: ScenarioRecord;
  /** The observer's name, which stands for its clock. */
  readonly observer: string;
  readonly injection: FaultInjected;
  /** When healing started; undefined while the fault is in force. */
  readonly healedMs: number | undefined;
  /** End of the failover: when healing started, or the end of the record. */
  readonly untilMs: number;
  readonly endMs: number;
  readonly damage: Damage;
  /** Hosts that are down or isolated. */
  readonly lostHosts: readonly string[];
  /** undefined: the fault does not move the VIP, or this is uncertain. */
  readonly departure: Departure | undefined;
}

/** The view for the first injected fault; undefined when there is none. */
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

/** The end of the packet capture that was running at the injection, or the reason why there is none. */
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

/** A new watch starts with the current state. Events within this time may therefore report older changes. */
const LISTING_MS = 5_000;

/**
 * When a change reported by the watch happened: at `atMs`, or at any time since the previous watch closed.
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
