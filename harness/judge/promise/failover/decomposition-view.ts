// Collects the data that the breakdown of a failover needs from a record: the fault, the observed time and the expected move of the VIP.
import type { FaultInjected, ScenarioRecord } from '../../../record/events.ts';
import { type ClusterDamage, damageFromEffects } from '../../../model/damage.ts';
import type { VrrpFailover } from '../../../model/vrrp-failover.ts';
import { eventsOfType, injectedFaults, recordEndMs } from '../../timeline/scenario-view.ts';
import { sortedByTime } from '../../timeline/streaks.ts';
import type { TimeBounds } from '../../result/result.ts';
import { expectedFailoverAfter } from './premise.ts';

export interface FailoverContext {
  readonly record: ScenarioRecord;
  /** The observer's host name, which identifies its clock. */
  readonly observer: string;
  readonly injection: FaultInjected;
  /** When the healing started. Undefined if the fault was never healed. */
  readonly healedMs: number | undefined;
  /** The end of the failover: the start of the healing, or else the end of the record. */
  readonly untilMs: number;
  readonly endMs: number;
  readonly damage: ClusterDamage;
  /** Hosts that are down or isolated. */
  readonly lostHosts: readonly string[];
  /** How the VIP is expected to leave its holder. Undefined if the fault does not move the VIP, or if that is uncertain. */
  readonly departure: VrrpFailover | undefined;
}

/** Returns the context of the first injected fault, or undefined if no fault was injected. */
export function firstFailoverContext(record: ScenarioRecord): FailoverContext | undefined {
  const [fault] = injectedFaults(record);
  if (!fault) return undefined;
  const { injected, healingMs: healedMs, effect = {} } = fault;
  const premise = expectedFailoverAfter(record, fault);
  const damage = damageFromEffects([effect]);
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
export function packetCaptureEnd({
  record,
  injection,
  untilMs,
}: FailoverContext): number | { readonly missing: string } {
  const changes = sortedByTime(eventsOfType(record.events, 'capture'));
  const state = changes.findLast(({ atMs }) => atMs <= injection.fromMs)?.state;
  if (state !== 'started') return { missing: 'the wire was not captured' };
  const stopped = changes.find(({ atMs, state: next }) => atMs > injection.fromMs && next === 'stopped');
  if ((stopped?.dropped ?? 0) > 0) return { missing: `the capture lost ${stopped?.dropped} packets` };
  return Math.min(untilMs, stopped?.atMs ?? untilMs);
}

export function isClusterWatched({ record }: FailoverContext, atMs: number): boolean {
  const last = sortedByTime(eventsOfType(record.events, 'cluster.watch')).findLast(
    (watch) => watch.atMs <= atMs,
  );
  return last?.change === 'opened';
}

/** A new watch first lists the current state, so events within this time of its start may report older changes. */
const WATCH_INITIAL_LIST_MS = 5_000;

/**
 * Returns when a change that the watch reported really happened: at `atMs`, or, if the watch had just reopened, at any time since the
 * previous watch closed.
 * @param earlier previous events for the same object
 */
export function momentOfWatchedChange(
  view: FailoverContext,
  atMs: number,
  earlier: readonly { readonly atMs: number }[],
): TimeBounds {
  const watches = sortedByTime(eventsOfType(view.record.events, 'cluster.watch')).filter(
    (watch) => watch.atMs <= atMs,
  );
  const opened = watches.findLast(({ change }) => change === 'opened');
  if (!opened || atMs - opened.atMs > WATCH_INITIAL_LIST_MS) return { fromMs: atMs, toMs: atMs };
  if (earlier.some((event) => event.atMs >= opened.atMs)) return { fromMs: atMs, toMs: atMs };
  const closed = watches.findLast(({ change, atMs: at }) => change === 'closed' && at <= opened.atMs);
  return { fromMs: Math.max(view.injection.fromMs, closed?.atMs ?? opened.atMs), toMs: atMs };
}
