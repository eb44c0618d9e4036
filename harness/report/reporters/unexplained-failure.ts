// Summarises a scenario that failed without a known cause: the first deviation, and the events that led to it.
import { shortenExplanation } from '../../judge/verdict/check.ts';
import { etcdLeaderAt, placementAt } from '../../judge/promise/expectations/placement.ts';
import { logMessageKey } from '../../judge/result/log-lines.ts';
import type { ScenarioResult } from '../../judge/result/result.ts';
import { baselineEndMs, eventsOfType } from '../../judge/timeline/scenario-view.ts';
import { sortedByTime } from '../../judge/timeline/streaks.ts';
import { vipHoldersAt } from '../../judge/timeline/vip-view.ts';
import type { Violation } from '../../judge/result/violations.ts';
import {
  unexplainedViolations,
  SIGNIFICANT_OUTAGE_DIFF_MS,
} from '../../judge/verdict/violations/violations.ts';
import { findClusterChanges } from '../../record/cluster-changes.ts';
import type { LogLine, PodStateEvent, ScenarioRecord } from '../../record/events.ts';
import { pluralize } from '../../util/text.ts';
import type { UnexplainedFailureSummary, TimelineEntry } from '../report.ts';
import { describeClusterChange } from './cluster-change-text.ts';
import { faultTimelineEntries, vipMoveTimelineEntry } from './story.ts';

/** Events and log lines within this time of the deviation are treated as related to it. */
const DEVIATION_MARGIN_MS = 3_000;

const API_PROGRAM_PATTERN = /keepalived|kube-vip|haproxy|etcd|kube-apiserver|k3s|rke2|k0s|kubelite/i;
/**
 * For each subject of a violation, the pattern of the relevant log lines. Other subjects, such as the API, select log lines by
 * API_PROGRAM_PATTERN.
 */
const LOG_PATTERN_BY_SUBJECT: Readonly<Partial<Record<Violation['subject'], RegExp>>> = {
  service: /logapi|Node became|NodeNotReady/,
  dns: /kube-dns|coredns|Node became|NodeNotReady/,
  scheduling: /^kube-scheduler |Node became|NodeNotReady|webhook/,
};

/**
 * Summarises one violation without a known cause: a violation that harmed data, or else the earliest. Returns undefined if there is no such
 * violation.
 */
export function summariseUnexplainedFailure(
  record: ScenarioRecord,
  result: ScenarioResult,
): UnexplainedFailureSummary | undefined {
  const unexplained = result.watched ? [] : unexplainedViolations(result);
  const startOf = ({ moment }: Violation): number => moment?.fromMs ?? Number.MAX_VALUE;
  const firstMs = Math.min(...unexplained.map(startOf));
  const earliest = unexplained.filter((one) => startOf(one) <= firstMs + SIGNIFICANT_OUTAGE_DIFF_MS);
  const placeOf = ({ probe }: Violation): number =>
    probe === undefined ? result.probes.length : result.probes.findIndex(({ name }) => name === probe);
  const violation =
    unexplained.find(({ harm }) => harm === 'data') ??
    earliest.toSorted((one, other) => placeOf(one) - placeOf(other))[0];
  if (!violation) return undefined;
  const beganMs = baselineEndMs(record) ?? result.startedAtMs;
  const { fromMs = beganMs, toMs = Infinity } = violation.moment ?? {};
  const deviation = `${shortenExplanation(violation)}.`;
  const events = clusterEventEntries(record, result).filter(
    ({ atMs }) => atMs >= beganMs && atMs <= toMs + DEVIATION_MARGIN_MS,
  );
  const lines = [
    { atMs: beganMs, text: describePlacementAt(record, beganMs) },
    ...events,
    ...(violation.moment ? [{ atMs: fromMs, text: `first deviation, found by ${violation.check}` }] : []),
  ];
  return {
    deviation,
    lines: lines.filter(({ text }) => text !== '').toSorted((one, other) => one.atMs - other.atMs),
    logs: relevantLogLines(record, beganMs, toMs, LOG_PATTERN_BY_SUBJECT[violation.subject]),
  };
}

function describePlacementAt(record: ScenarioRecord, atMs: number): string {
  const { logapi = [], leaders: [controller, scheduler] = [] } = placementAt(record, atMs);
  const places = {
    'the VIP': vipHoldersAt(record, atMs).join(' and '),
    'the leader of etcd': etcdLeaderAt(record, atMs),
    'the leading controller-manager': controller,
    'the leading scheduler': scheduler,
    logapi: logapi.join(' and '),
  };
  const known = Object.entries(places).flatMap(([what, where]) => (where ? `${what} on ${where}` : []));
  return known.length === 0 ? '' : `before: ${known.join(', ')}`;
}

function clusterEventEntries(record: ScenarioRecord, result: ScenarioResult): readonly TimelineEntry[] {
  return [
    ...faultTimelineEntries(result),
    ...result.vip.moves.map(vipMoveTimelineEntry),
    ...findClusterChanges(record.events).map((change) => ({
      atMs: change.atMs,
      text: describeClusterChange(change),
    })),
    ...etcdLeaderChangeEntries(record),
    ...podStateChangeEntries(record),
  ];
}

function etcdLeaderChangeEntries({ events }: ScenarioRecord): readonly TimelineEntry[] {
  const leaders = sortedByTime(eventsOfType(events, 'etcd.member')).filter(
    ({ memberId, leaderId }) => memberId === leaderId,
  );
  return leaders.flatMap(({ atMs, host }, index) =>
    index > 0 && host !== leaders[index - 1]?.host ? { atMs, text: `${host} became the leader of etcd` } : [],
  );
}

/** Describes pod state changes. Pods of one workload on one node that change alike at about the same time share a line. */
function podStateChangeEntries({ events }: ScenarioRecord): readonly TimelineEntry[] {
  const states = new Map<string, string>();
  const changes = sortedByTime(eventsOfType(events, 'pod')).flatMap((pod) => {
    const [was, is] = [states.get(pod.pod), describePodState(pod)];
    states.set(pod.pod, is);
    const isNews = is !== was && (is === 'Ready' || was === 'Ready' || is === 'deleted');
    return isNews && pod.owner !== undefined ? { ...pod, is } : [];
  });
  const alike = Map.groupBy(changes, ({ owner, node, is, atMs }) =>
    [owner, node, is, Math.floor(atMs / 10_000)].join(),
  );
  return [...alike.values()].flatMap(([first, ...others]) =>
    first
      ? {
          atMs: first.atMs,
          text: `${pluralize(others.length + 1, 'pod')} of ${first.owner ?? ''} on ${first.node ?? 'no node'}: ${first.is}`,
        }
      : [],
  );
}

function describePodState({ ready, deleted }: PodStateEvent): string {
  return deleted ? 'deleted' : ready ? 'Ready' : 'not Ready';
}

/**
 * Returns the relevant log lines from the fault until the end of the deviation. Messages that were also logged before the fault are left
 * out as noise.
 */
function relevantLogLines(
  record: ScenarioRecord,
  beganMs: number,
  toMs: number,
  pattern: RegExp | undefined,
): readonly LogLine[] {
  const lines = record.logs?.lines ?? [];
  const usual = new Set(lines.filter(({ atMs }) => atMs < beganMs - DEVIATION_MARGIN_MS).map(logMessageKey));
  return lines.filter(
    (line) =>
      line.atMs >= beganMs - DEVIATION_MARGIN_MS &&
      line.atMs <= toMs + DEVIATION_MARGIN_MS &&
      !usual.has(logMessageKey(line)) &&
      (pattern ? pattern.test(`${line.program} ${line.text}`) : API_PROGRAM_PATTERN.test(line.program)),
  );
}
