// Builds the summary lanes that a timeline shows first: fault, VIP holder, API and application.
import { judgedPromises } from '../../../judge/promises/judged.ts';
import { eventsOfType, type Series } from '../../../judge/scenario-view.ts';
import { longestOf, type Outage } from '../../../judge/timelines/series.ts';
import { vipTimelineOf } from '../../../judge/timelines/vip-view.ts';
import type { ProbeDefinition, ScenarioRecord } from '../../../record/events.ts';
import { API_CLIENTS, isServiceOfNode } from '../../../record/live-state.ts';
import { groupedBy } from '../../../util/grouped.ts';
import { readableBounds } from '../../../util/text.ts';
import type { Lane, LaneSpan, SpanKind } from '../../chart.ts';
import { MUCH_LONGER_MS } from '../digest.ts';
import { type Axis, spansOf, type StateChange } from './axis.ts';

export interface Details {
  readonly faults: readonly Lane[];
  readonly changes: readonly Lane[];
  readonly checks: readonly Lane[];
  readonly probes: readonly Probe[];
}

interface Probe extends Series {
  readonly spans: readonly LaneSpan[];
}

const OWN_PROBES_MAX = 4;
/** Failures that are less than this time apart are drawn as one partial outage. */
const PAUSE_MS = 1000;

export function overviewLanes(record: ScenarioRecord, axis: Axis, details: Details): Lane[] {
  const { faults, changes, checks, probes } = details;
  const lane = (name: string, isIncluded: (probe: ProbeDefinition) => boolean): Lane => {
    const own = probes.filter(({ definition }) => isIncluded(definition));
    const spans = together(own.flatMap((probe) => markedIfGone(probe, record, axis)));
    const outages = own.length === 1 ? own.flatMap((probe) => probe.outages) : [];
    return { name, spans: spans.map((one) => labelled(one, outages, axis)) };
  };
  const api = lane('API', API_CLIENTS.api);
  const nameOf = ({ name, partOf = name }: ProbeDefinition): string => partOf;
  const own = groupedBy(
    probes.filter(({ definition }) => definition.capability === 'own'),
    ({ definition }) => nameOf(definition),
  );
  return [
    ...stacked('Fault', faults),
    { name: 'Change', spans: moments(changes) },
    { name: 'VIP holder', spans: holderSpans(record, axis) },
    api,
    ...[lane('API reads', API_CLIENTS['api-read']), lane('API writes', API_CLIENTS['api-write'])].filter(
      (one) => downMs(one) > downMs(api) + MUCH_LONGER_MS,
    ),
    lane('Application', isServiceOfNode),
    ...[...own.keys()].slice(0, OWN_PROBES_MAX).map((name) => lane(name, (one) => nameOf(one) === name)),
    ...stacked('Check', checks.map(labelledByName)).slice(0, 1),
  ].filter(({ spans }) => spans.length > 0);
}

function moments(lanes: readonly Lane[]): LaneSpan[] {
  return lanes
    .flatMap(({ spans }) => spans.map(([, atMs, kind, label]): LaneSpan => [atMs, atMs, kind, label]))
    .toSorted(([one], [other]) => one - other);
}

/**
 * Gives the kind "fault" to the spans in which the probe's own node is lost, because those failures say nothing about the application on
 * other nodes.
 */
function markedIfGone({ definition, spans }: Probe, record: ScenarioRecord, axis: Axis): readonly LaneSpan[] {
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
function labelled([fromMs, toMs, kind]: State, outages: readonly Outage[], { originMs }: Axis): LaneSpan {
  if (kind === 'good') return [fromMs, toMs, kind, 'ok'];
  if (kind !== 'bad') return [fromMs, toMs, kind, 'some requests fail'];
  const { lowerMs = toMs - fromMs, upperMs } = longestOf(
    outages.filter(({ startMs, endMs = Infinity }) => startMs - originMs < toMs && endMs - originMs > fromMs),
  ) ?? { upperMs: toMs - fromMs };
  return [fromMs, toMs, kind, `down for ${readableBounds(lowerMs, upperMs)}`];
}

function labelledByName({ name, spans }: Lane): Lane {
  return { name, spans: spans.map(([fromMs, toMs, kind]) => [fromMs, toMs, kind, name]) };
}

function downMs({ spans }: Lane): number {
  return spans.reduce((sum, [fromMs, toMs, kind]) => sum + (kind === 'bad' ? toMs - fromMs : 0), 0);
}

/** Distributes the spans over as few lanes as possible, so that no two spans in a lane overlap. */
function stacked(name: string, lanes: readonly Lane[]): Lane[] {
  const stack: LaneSpan[][] = [];
  for (const one of lanes.flatMap(({ spans }) => spans).toSorted(([first], [second]) => first - second)) {
    const free = stack.find((spans) => (spans.at(-1)?.[1] ?? -Infinity) <= one[0]);
    if (free) free.push(one);
    else stack.push([one]);
  }
  return stack.map((spans) => ({ name, spans }));
}

function holderSpans(record: ScenarioRecord, axis: Axis): LaneSpan[] {
  if (eventsOfType(record.events, 'vip.address').length === 0) return [];
  const changes = vipTimelineOf(record).stretches.map(
    ({ fromMs: atMs, holders, unmonitored }): StateChange => {
      const [only, ...others] = holders;
      if (others.length > 0) return { atMs, kind: 'bad', label: `${holders.length} holders` };
      if (only !== undefined) return { atMs, kind: 'info', label: only };
      return unmonitored.length > 0 ? { atMs } : { atMs, kind: 'bad', label: 'no holder' };
    },
  );
  return spansOf(axis, changes);
}

type State = [fromMs: number, toMs: number, kind: SpanKind];

/** Combines the spans of several probe series. The result is "bad" while all series fail, and "unsure" while only some fail. */
function together(spans: readonly LaneSpan[]): State[] {
  const edges = spans
    .flatMap(([fromMs, toMs, kind]) => [
      { atMs: fromMs, kind, by: 1 },
      { atMs: toMs, kind, by: -1 },
    ])
    .toSorted((one, other) => one.atMs - other.atMs);
  const now = { good: 0, bad: 0, unsure: 0, fault: 0, info: 0 };
  const states: State[] = [];
  for (const [index, { atMs, kind, by }] of edges.entries()) {
    now[kind] += by;
    const toMs = edges[index + 1]?.atMs ?? atMs;
    const left = now.good + now.bad + now.unsure;
    if (toMs > atMs && left + now.fault > 0)
      append(states, [atMs, toMs, now.bad === left ? 'bad' : now.good === left ? 'good' : 'unsure']);
  }
  return states;
}

/** Appends a span. It merges adjacent spans of the same kind, and joins the short pieces of a partial outage. */
function append(states: State[], next: State): void {
  const [before, last] = [states.at(-2), states.at(-1)];
  const isShort = ([fromMs, toMs]: State): boolean => toMs - fromMs < PAUSE_MS;
  const isPiece = (state: State): boolean => state[2] === 'unsure' || (state[2] === 'bad' && isShort(state));
  if (last?.[1] !== next[0]) states.push(next);
  else if (last[2] === next[2]) last[1] = next[1];
  else if (before?.[1] === last[0] && isPiece(before) && isShort(last) && isPiece(next))
    states.splice(-2, 2, [before[0], next[1], 'unsure']);
  else states.push(next);
}
