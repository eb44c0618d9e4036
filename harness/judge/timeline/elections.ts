// Detects etcd leader elections from the Raft terms that the members reported.
import type { ScenarioRecord } from '../../record/events.ts';
import { eventsOfType } from './scenario-view.ts';
import type { Span } from './span.ts';

/** Whether etcd held an election during the span. Returns undefined if no member reported its Raft term. */
export function didEtcdElectLeader({ events }: ScenarioRecord, { fromMs, toMs }: Span): boolean | undefined {
  const reports = eventsOfType(events, 'etcd.member');
  const [first] = reports;
  if (!first) return undefined;
  const termBy = (untilMs: number): number =>
    Math.max(first.term, ...reports.flatMap(({ atMs, term }) => (atMs <= untilMs ? term : [])));
  return termBy(toMs) > termBy(fromMs);
}
