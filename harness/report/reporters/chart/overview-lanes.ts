// Builds the summary lanes that a timeline shows first: the fault, the user's own probes, the VIP holder, the API and the application.
import { applicationWorkloads } from '../../../judge/timeline/application.ts';
import { judgedPromises } from '../../../judge/promise/judged.ts';
import { eventsOfType, type ProbeSeries } from '../../../judge/timeline/scenario-view.ts';
import { longestOutageOf, type Streak } from '../../../judge/timeline/streaks.ts';
import { vipTimelineOf } from '../../../judge/timeline/vip-view.ts';
import { SIGNIFICANT_OUTAGE_DIFF_MS } from '../../../judge/verdict/violations/violations.ts';
import type { ProbeDefinition, ScenarioRecord } from '../../../record/events.ts';
import { API_CLIENT_SERIES_FILTERS, isNodePortClientSeries } from '../../../record/live-state.ts';
import { formatRoundedTimeRange } from '../../../util/text.ts';
import type { ChartLane, LaneSpan, SpanKind } from '../../chart.ts';
import { type TimeAxis, spansFromStateChanges, type LaneStateChange } from './axis.ts';
import { runbookLanes } from './fault-lanes.ts';

export interface DetailLanes {
  readonly faults: readonly ChartLane[];
  readonly changes: readonly ChartLane[];
  readonly checks: readonly ChartLane[];
  readonly probes: readonly ProbeSeriesWithSpans[];
}

interface ProbeSeriesWithSpans extends ProbeSeries {
  readonly spans: readonly LaneSpan[];
}

const MAX_CUSTOM_PROBE_LANES = 4;
/** Failures that are less than this time apart are drawn as one partial outage. */
const PARTIAL_OUTAGE_MAX_GAP_MS = 1000;

export function overviewLanes(record: ScenarioRecord, axis: TimeAxis, details: DetailLanes): ChartLane[] {
  const { faults, changes, checks, probes } = details;
  const lane = (name: string, isIncluded: (probe: ProbeDefinition) => boolean): ChartLane => {
    const own = probes.filter(({ definition }) => isIncluded(definition));
    const spans = combineProbeSpans(own.flatMap((probe) => markSpansOfLostNode(probe, record, axis)));
    const outages = own.length === 1 ? own.flatMap((probe) => probe.streaks) : [];
    return { name, spans: spans.map((one) => withOutageLabel(one, outages, axis)) };
  };
  const api = lane('API', API_CLIENT_SERIES_FILTERS.api);
  const nameOf = ({ name, partOf = name }: ProbeDefinition): string => partOf;
  const own = Map.groupBy(
    probes.filter(({ definition }) => definition.capability === 'own'),
    ({ definition }) => nameOf(definition),
  );
  return [
    ...packIntoLanes('Fault', faults),
    ...runbookLanes(record, axis),
    { name: 'Change', spans: spanEndsAsPoints(changes) },
    ...[...own.keys()]
      .slice(0, MAX_CUSTOM_PROBE_LANES)
      .map((name) => lane(name, (one) => nameOf(one) === name)),
    { name: 'VIP holder', spans: vipHolderSpans(record, axis) },
    api,
    ...[
      lane('API reads', API_CLIENT_SERIES_FILTERS['api-read']),
      lane('API writes', API_CLIENT_SERIES_FILTERS['api-write']),
    ].filter((one) => totalDowntimeMs(one) > totalDowntimeMs(api) + SIGNIFICANT_OUTAGE_DIFF_MS),
    lane(applicationWorkloads(record).length > 0 ? 'logapi' : 'Application', isNodePortClientSeries),
    ...packIntoLanes('Check', checks.map(labelSpansWithLaneName)).slice(0, 1),
  ].filter(({ spans }) => spans.length > 0);
}

function spanEndsAsPoints(lanes: readonly ChartLane[]): LaneSpan[] {
  return lanes
    .flatMap(({ spans }) => spans.map(([, atMs, kind, label]): LaneSpan => [atMs, atMs, kind, label]))
    .toSorted(([one], [other]) => one - other);
}

/**
 * Gives the kind "fault" to the spans in which the probe's own node is lost, because those failures say nothing about the application on
 * other nodes.
 */
function markSpansOfLostNode(
  { definition, spans }: ProbeSeriesWithSpans,
  record: ScenarioRecord,
  axis: TimeAxis,
): readonly LaneSpan[] {
  if (definition.capability !== 'service' || !record.finished) return spans;
  const gone = judgedPromises(record).flatMap(({ part, promised }) =>
    part.definition === definition && promised.kind === 'loss' ? part.phase : [],
  );
  // The node counts as lost until it answers again, even if the type of failure changes in between.
  let isGone = false;
  return spans.map(([fromMs, toMs, kind, label]) => {
    isGone ||= gone.some(
      (phase) => fromMs + axis.originMs < phase.untilMs && toMs + axis.originMs > phase.fromMs,
    );
    isGone &&= kind !== 'good';
    return [fromMs, toMs, isGone ? 'fault' : kind, label];
  });
}

/** Labels a span. The duration of an outage is taken from its samples, because the spans of a long series are too coarse. */
function withOutageLabel(
  [fromMs, toMs, kind]: UnlabelledSpan,
  outages: readonly Streak[],
  { originMs }: TimeAxis,
): LaneSpan {
  if (kind === 'good') return [fromMs, toMs, kind, 'ok'];
  if (kind !== 'bad') return [fromMs, toMs, kind, 'some requests fail'];
  const { lowerMs = toMs - fromMs, upperMs } = longestOutageOf(
    outages.filter(({ startMs, endMs = Infinity }) => startMs - originMs < toMs && endMs - originMs > fromMs),
  ) ?? { upperMs: toMs - fromMs };
  return [fromMs, toMs, kind, `down for ${formatRoundedTimeRange(lowerMs, upperMs)}`];
}

function labelSpansWithLaneName({ name, spans }: ChartLane): ChartLane {
  return { name, spans: spans.map(([fromMs, toMs, kind]) => [fromMs, toMs, kind, name]) };
}

function totalDowntimeMs({ spans }: ChartLane): number {
  return spans.reduce((sum, [fromMs, toMs, kind]) => sum + (kind === 'bad' ? toMs - fromMs : 0), 0);
}

/** Distributes the spans over as few lanes as possible, so that no two spans in a lane overlap. */
function packIntoLanes(name: string, lanes: readonly ChartLane[]): ChartLane[] {
  const stack: LaneSpan[][] = [];
  for (const one of lanes.flatMap(({ spans }) => spans).toSorted(([first], [second]) => first - second)) {
    const free = stack.find((spans) => (spans.at(-1)?.[1] ?? -Infinity) <= one[0]);
    if (free) free.push(one);
    else stack.push([one]);
  }
  return stack.map((spans) => ({ name, spans }));
}

function vipHolderSpans(record: ScenarioRecord, axis: TimeAxis): LaneSpan[] {
  if (eventsOfType(record.events, 'vip.address').length === 0) return [];
  const changes = vipTimelineOf(record).stretches.map(
    ({ fromMs: atMs, holders, unmonitored }): LaneStateChange => {
      const [only, ...others] = holders;
      if (others.length > 0) return { atMs, kind: 'bad', label: `${holders.length} holders` };
      if (only !== undefined) return { atMs, kind: 'info', label: only };
      return unmonitored.length > 0 ? { atMs } : { atMs, kind: 'bad', label: 'no holder' };
    },
  );
  return spansFromStateChanges(axis, changes);
}

type UnlabelledSpan = [fromMs: number, toMs: number, kind: SpanKind];

/** Combines the spans of several probe series. The result is "bad" while all series fail, and "unsure" while only some fail. */
function combineProbeSpans(spans: readonly LaneSpan[]): UnlabelledSpan[] {
  const edges = spans
    .flatMap(([fromMs, toMs, kind]) => [
      { atMs: fromMs, kind, by: 1 },
      { atMs: toMs, kind, by: -1 },
    ])
    .toSorted((one, other) => one.atMs - other.atMs);
  const now = { good: 0, bad: 0, unsure: 0, fault: 0, info: 0 };
  const states: UnlabelledSpan[] = [];
  for (const [index, { atMs, kind, by }] of edges.entries()) {
    now[kind] += by;
    const toMs = edges[index + 1]?.atMs ?? atMs;
    const left = now.good + now.bad + now.unsure;
    if (toMs > atMs && left + now.fault > 0)
      appendMergingSpans(states, [
        atMs,
        toMs,
        now.bad === left ? 'bad' : now.good === left ? 'good' : 'unsure',
      ]);
  }
  return states;
}

/** Appends a span. It merges adjacent spans of the same kind, and joins the short pieces of a partial outage. */
function appendMergingSpans(states: UnlabelledSpan[], next: UnlabelledSpan): void {
  const [before, last] = [states.at(-2), states.at(-1)];
  const isShort = ([fromMs, toMs]: UnlabelledSpan): boolean => toMs - fromMs < PARTIAL_OUTAGE_MAX_GAP_MS;
  const isPiece = (state: UnlabelledSpan): boolean =>
    state[2] === 'unsure' || (state[2] === 'bad' && isShort(state));
  if (last?.[1] !== next[0]) states.push(next);
  else if (last[2] === next[2]) last[1] = next[1];
  else if (before?.[1] === last[0] && isPiece(before) && isShort(last) && isPiece(next))
    states.splice(-2, 2, [before[0], next[1], 'unsure']);
  else states.push(next);
}
