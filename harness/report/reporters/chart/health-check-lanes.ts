// Builds the chart lanes for the results of keepalived's checks, and for the servers that each HAProxy used.
import { healthCheckHistories, statesDuring } from '../../../judge/timeline/health-checks.ts';
import type { ScenarioRecord } from '../../../record/events.ts';
import type { HealthCheckHistory, HealthCheckState } from '../../../record/health-checks.ts';
import type { ChartLane, SpanKind } from '../../chart.ts';
import { type LaneStateChange, spansFromStateChanges, type TimeAxis } from './axis.ts';

const NOT_LOGGED = 'not running, or not in its log';
const LOOK_OF_SCRIPT: Readonly<Record<HealthCheckState, readonly [SpanKind, string]>> = {
  up: ['good', 'succeeds'],
  failing: ['unsure', 'returns an error, which does not count yet'],
  down: ['bad', 'fails'],
  'cannot-start': ['bad', 'never runs'],
  disabled: ['bad', 'disabled'],
  unknown: ['unsure', NOT_LOGGED],
};

export function healthCheckLanes(record: ScenarioRecord, axis: TimeAxis): ChartLane[] {
  const byProgram = Map.groupBy(healthCheckHistories(record), ({ program }) => program);
  const scripts = (byProgram.get('keepalived') ?? []).map(({ host, name, changes }) => ({
    name: `${name} on ${host}`,
    spans: spansFromStateChanges(
      axis,
      changes.map(({ atMs, state, text }) => {
        const [kind, label] = LOOK_OF_SCRIPT[state];
        return {
          atMs,
          kind,
          label: text && state !== 'up' && state !== 'unknown' ? `${label}: ${text}` : label,
        };
      }),
    ),
  }));
  const balancers = [...Map.groupBy(byProgram.get('haproxy') ?? [], ({ host }) => host)].map(
    ([host, servers]) => {
      const times = new Set(servers.flatMap(({ changes }) => changes.map(({ atMs }) => atMs)));
      const changes = [...times]
        .toSorted((one, other) => one - other)
        .map((atMs) => serversInUse(servers, atMs));
      return { name: `HAProxy on ${host}`, spans: spansFromStateChanges(axis, changes) };
    },
  );
  return [...scripts, ...balancers];
}

function serversInUse(servers: readonly HealthCheckHistory[], atMs: number): LaneStateChange {
  const namesIn = (state: HealthCheckState): string =>
    servers
      .filter((one) => statesDuring(one, { fromMs: atMs, toMs: atMs })[0]?.state === state)
      .map(({ name, server = name }) => server)
      .join(', ');
  const [up, down, unknown] = [namesIn('up'), namesIn('down'), namesIn('unknown')];
  if (!up && !down) return { atMs, kind: 'unsure', label: NOT_LOGGED };
  const label = [up && `uses ${up}`, down && `${down} down`, unknown && `${unknown} unknown`];
  const kind = unknown ? 'unsure' : !up ? 'bad' : down ? 'info' : 'good';
  return { atMs, kind, label: label.filter(Boolean).join('; ') };
}
