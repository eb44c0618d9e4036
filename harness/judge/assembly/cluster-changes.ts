// Lists the changes that were made to a cluster during a watch, and finds the changes that coincide with an outage.
import { APISERVER_PROGRAM, findClusterChanges, type ClusterChange } from '../../record/cluster-changes.ts';
import type { ScenarioRecord } from '../../record/events.ts';
import type { OutageResult } from '../result/result.ts';
import { probeSeriesOf } from '../timeline/scenario-view.ts';

/** kubelet can report a new apiserver pod late: in a recorded upgrade, 46 s after the old pod had stopped serving. */
const MAX_POD_REPORT_DELAY_MS = 60_000;
/** A host that shuts down gives up the API's address before its apiserver stops: up to 1.2 s earlier in a lab. */
const SHUTDOWN_LEAD_MS = 2_000;
/** An outage can follow a change by this long: a returning host may take the API's address back, which breaks connections. */
const FAILBACK_WINDOW_MS = 15_000;

/**
 * Returns the changes of the cluster. A change of an apiserver, or a node that becomes NotReady, is dated back to when that host's
 * apiserver stopped answering.
 */
export function datedClusterChanges(record: ScenarioRecord): readonly ClusterChange[] {
  const apiservers = probeSeriesOf(record).filter(({ definition }) => definition.capability === 'apiserver');
  const reportedMs = new Map<string, number>();
  return findClusterChanges(record.events).map((change) => {
    const isApiserver = change.program === APISERVER_PROGRAM;
    if (change.host === undefined || !(isApiserver || change.what === 'not ready')) return change;
    const series = apiservers.filter(({ definition }) => definition.host === change.host);
    const stops = series.flatMap(({ streaks }) => streaks.map(({ startMs }) => startMs));
    // The apiserver may have stopped more than once, so ignore the stops before its previous change.
    const earliestMs = Math.max(
      change.atMs - MAX_POD_REPORT_DELAY_MS,
      reportedMs.get(change.host) ?? -Infinity,
    );
    if (isApiserver) reportedMs.set(change.host, change.atMs);
    const known = stops.filter((atMs) => atMs >= earliestMs && atMs <= change.atMs);
    const isUnknown = isApiserver && series.length === 0 && change.what === 'version';
    return { ...change, fromMs: Math.min(change.fromMs, ...known, ...(isUnknown ? [earliestMs] : [])) };
  });
}

/** Tests for kinds of changes, ordered from the most disruptive for clients to the least. */
const CHANGE_TESTS_BY_SEVERITY: readonly ((change: ClusterChange) => boolean)[] = [
  ({ program }) => program === APISERVER_PROGRAM,
  ({ what }) => what === 'rebooted' || what === 'removed',
  ({ what }) => what === 'not ready',
  ({ program }) => program === 'etcd',
  ({ what }) => what === 'cordoned',
];

export interface ChangesNearOutage {
  readonly when: 'while' | 'shortly after';
  readonly changes: readonly ClusterChange[];
}

/** Returns the most disruptive changes during or shortly before an outage, or undefined if nothing happened that can interrupt clients. */
export function findChangesNearOutage(
  { startMs, endMs = Infinity }: Pick<OutageResult, 'startMs' | 'endMs'>,
  changes: readonly ClusterChange[],
): ChangesNearOutage | undefined {
  const during = changes.filter(({ fromMs, atMs }) => fromMs - SHUTDOWN_LEAD_MS <= endMs && atMs >= startMs);
  const before = changes.filter(({ atMs }) => atMs < startMs && atMs >= startMs - FAILBACK_WINDOW_MS);
  const most = (some: readonly ClusterChange[]): readonly ClusterChange[] =>
    CHANGE_TESTS_BY_SEVERITY.map((isOfThis) => some.filter(isOfThis)).find((found) => found.length > 0) ?? [];
  const [now, earlier] = [most(during), most(before)];
  if (now.length > 0) return { when: 'while', changes: now };
  return earlier.length > 0 ? { when: 'shortly after', changes: earlier } : undefined;
}

/** Returns the text of the user's last note before the outage ended. */
export function noteBeforeOutageEnd(
  { endMs = Infinity }: Pick<OutageResult, 'endMs'>,
  changes: readonly ClusterChange[],
): string | undefined {
  return changes.findLast(({ what, atMs }) => what === 'note' && atMs <= endMs)?.is;
}
