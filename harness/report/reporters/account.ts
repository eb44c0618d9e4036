// Summarises a scenario that failed without a known cause: the first deviation, and the events that led to it.
import { etcdLeaderAt, placementAt } from '../../judge/expectations/placement.ts';
import { messageOf } from '../../judge/log-lines.ts';
import type { ScenarioResult } from '../../judge/result.ts';
import { beginningMs, eventsOfType } from '../../judge/scenario-view.ts';
import { inOrder } from '../../judge/timelines/series.ts';
import { holdersAt } from '../../judge/timelines/vip-view.ts';
import type { Violation } from '../../judge/violations/schema.ts';
import { unexplainedIn } from '../../judge/violations/violations.ts';
import { changesIn } from '../../record/cluster-changes.ts';
import type { LogLine, PodState, ScenarioRecord } from '../../record/events.ts';
import { groupedBy } from '../../util/grouped.ts';
import { count } from '../../util/text.ts';
import type { Account, StoryLine } from '../report.ts';
import { changeText } from './cluster-change-text.ts';
import { MUCH_LONGER_MS, reasonIn } from './digest.ts';
import { faultLines, vipLine } from './story.ts';

/** Events and log lines within this time of the deviation are treated as related to it. */
const NEARBY_MS = 3_000;

const OF_API = /keepalived|kube-vip|haproxy|etcd|kube-apiserver|k3s|rke2|k0s|kubelite/i;
/**
 * For each subject of a violation, the pattern of the relevant log lines. Other subjects, such as the API, select log lines by
 * API_PROGRAM_PATTERN.
 */
const CONCERNS: Readonly<Partial<Record<Violation['subject'], RegExp>>> = {
  service: /logapi|Node became|NodeNotReady/,
  dns: /kube-dns|coredns|Node became|NodeNotReady/,
  scheduling: /^kube-scheduler |Node became|NodeNotReady|webhook/,
};

/**
 * Summarises one violation without a known cause: a violation that harmed data, or else the earliest. Returns undefined if there is no such
 * violation.
 */
export function accountOf(record: ScenarioRecord, result: ScenarioResult): Account | undefined {
  const unexplained = result.watched ? [] : unexplainedIn(result);
  const startOf = ({ moment }: Violation): number => moment?.fromMs ?? Number.MAX_VALUE;
  const firstMs = Math.min(...unexplained.map(startOf));
  const earliest = unexplained.filter((one) => startOf(one) <= firstMs + MUCH_LONGER_MS);
  const placeOf = ({ probe }: Violation): number =>
    probe === undefined ? result.probes.length : result.probes.findIndex(({ name }) => name === probe);
  const violation =
    unexplained.find(({ harm }) => harm === 'data') ??
    earliest.toSorted((one, other) => placeOf(one) - placeOf(other))[0];
  if (!violation) return undefined;
  const beganMs = beginningMs(record) ?? result.startedAtMs;
  const { fromMs = beganMs, toMs = Infinity } = violation.moment ?? {};
  const deviation = `${reasonIn(violation)}.`;
  const events = eventsOf(record, result).filter(({ atMs }) => atMs >= beganMs && atMs <= toMs + NEARBY_MS);
  const lines = [
    { atMs: beganMs, text: stateAt(record, beganMs) },
    ...events,
    ...(violation.moment ? [{ atMs: fromMs, text: `first deviation, found by ${violation.check}` }] : []),
  ];
  return {
    deviation,
    lines: lines.filter(({ text }) => text !== '').toSorted((one, other) => one.atMs - other.atMs),
    logs: logsAbout(record, beganMs, toMs, CONCERNS[violation.subject]),
  };
}

function stateAt(record: ScenarioRecord, atMs: number): string {
  const { logapi = [], leaders: [controller, scheduler] = [] } = placementAt(record, atMs);
  const places = {
    'the VIP': holdersAt(record, atMs).join(' and '),
    'the leader of etcd': etcdLeaderAt(record, atMs),
    'the leading controller-manager': controller,
    'the leading scheduler': scheduler,
    logapi: logapi.join(' and '),
  };
  const known = Object.entries(places).flatMap(([what, where]) => (where ? `${what} on ${where}` : []));
  return known.length === 0 ? '' : `before: ${known.join(', ')}`;
}

function eventsOf(record: ScenarioRecord, result: ScenarioResult): readonly StoryLine[] {
  return [
    ...faultLines(result),
    ...result.vip.moves.map(vipLine),
    ...changesIn(record.events).map((change) => ({ atMs: change.atMs, text: changeText(change) })),
    ...etcdLeaders(record),
    ...podLines(record),
  ];
}

function etcdLeaders({ events }: ScenarioRecord): readonly StoryLine[] {
  const leaders = inOrder(eventsOfType(events, 'etcd.member')).filter(
    ({ memberId, leaderId }) => memberId === leaderId,
  );
  return leaders.flatMap(({ atMs, host }, index) =>
    index > 0 && host !== leaders[index - 1]?.host ? { atMs, text: `${host} became the leader of etcd` } : [],
  );
}

/** Describes pod state changes. Pods of one workload on one node that change alike at about the same time share a line. */
function podLines({ events }: ScenarioRecord): readonly StoryLine[] {
  const states = new Map<string, string>();
  const changes = inOrder(eventsOfType(events, 'pod')).flatMap((pod) => {
    const [was, is] = [states.get(pod.pod), stateOf(pod)];
    states.set(pod.pod, is);
    const isNews = is !== was && (is === 'Ready' || was === 'Ready' || is === 'deleted');
    return isNews && pod.owner !== undefined ? { ...pod, is } : [];
  });
  const alike = groupedBy(changes, ({ owner, node, is, atMs }) =>
    [owner, node, is, Math.floor(atMs / 10_000)].join(),
  );
  return [...alike.values()].flatMap(([first, ...others]) =>
    first
      ? {
          atMs: first.atMs,
          text: `${count(others.length + 1, 'pod')} of ${first.owner ?? ''} on ${first.node ?? 'no node'}: ${first.is}`,
        }
      : [],
  );
}

function stateOf({ ready, deleted }: PodState): string {
  return deleted ? 'deleted' : ready ? 'Ready' : 'not Ready';
}

/**
 * Returns the relevant log lines from the fault until the end of the deviation. Messages that were also logged before the fault are left
 * out as noise.
 */
function logsAbout(
  record: ScenarioRecord,
  beganMs: number,
  toMs: number,
  pattern: RegExp | undefined,
): readonly LogLine[] {
  const lines = record.logs?.lines ?? [];
  const usual = new Set(lines.filter(({ atMs }) => atMs < beganMs - NEARBY_MS).map(messageOf));
  return lines.filter(
    (line) =>
      line.atMs >= beganMs - NEARBY_MS &&
      line.atMs <= toMs + NEARBY_MS &&
      !usual.has(messageOf(line)) &&
      (pattern ? pattern.test(`${line.program} ${line.text}`) : OF_API.test(line.program)),
  );
}
