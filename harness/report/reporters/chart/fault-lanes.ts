// Builds the chart lanes for failed checks, faults, power state, required states and steady-state checks.
import { describeCommandEnd, drillCommandsOf } from '../../../judge/timeline/drill-view.ts';
import type { CheckResult } from '../../../judge/result/result.ts';
import { eventsOfType, faultLifecycles } from '../../../judge/timeline/scenario-view.ts';
import { appliedOf } from '../../../judge/verdict/drill/applied.ts';
import type { ScenarioRecord } from '../../../record/events.ts';
import type { ChartLane } from '../../chart.ts';
import { type TimeAxis, type LaneStateChange, createSpan, spansFromStateChanges } from './axis.ts';

/** Builds one lane for each fault, from its injection until it was healed or the record ends. */
export function injectionLanes(record: ScenarioRecord, axis: TimeAxis): ChartLane[] {
  return faultLifecycles(record).flatMap(({ prepared, injected, healed, healedAfterwards }) => {
    if (!injected) return [];
    const { kind, target } = prepared;
    const label = `${kind} on ${target}${(healed ?? healedAfterwards) ? '' : ', no record of healing'}`;
    return {
      name: kind,
      spans: [createSpan(axis, injected.fromMs, healed?.atMs ?? axis.endMs, 'fault', label)],
    };
  });
}

/** Builds the lane with the user's commands in a drill, and for a change, the lanes with its steps and restarts. */
export function runbookLanes(record: ScenarioRecord, axis: TimeAxis): ChartLane[] {
  const spans = drillCommandsOf(record).map((command) => {
    const { fromMs, toMs = axis.endMs, end = 'succeeded', name } = command;
    const label = command.toMs === undefined ? name : describeCommandEnd(command);
    return createSpan(axis, fromMs, toMs, end === 'succeeded' ? 'info' : 'bad', label);
  });
  const applied = appliedOf(record);
  if (!applied) return [{ name: 'Runbook', spans }];
  const { steps, restarts } = applied;
  return [
    { name: 'Your commands', spans },
    {
      name: 'Step',
      spans: steps.map(({ name, fromMs, toMs }) => createSpan(axis, fromMs, toMs, 'info', name)),
    },
    ...[...Map.groupBy(restarts, ({ host }) => host)].map(([host, own]) => ({
      name: `Restart on ${host}`,
      spans: own.map(({ name, atMs }) => createSpan(axis, atMs, atMs, 'info', `${name} starts`)),
    })),
  ];
}

/** Builds a lane for each check that failed or was undecided during a particular period. */
export function unmetCheckLanes(checks: readonly CheckResult[], axis: TimeAxis): ChartLane[] {
  return checks.flatMap(({ name, verdict, explanation, moment }) => {
    if (!moment) return [];
    const { fromMs, toMs = axis.endMs } = moment;
    return {
      name,
      spans: [createSpan(axis, fromMs, toMs, verdict === 'fail' ? 'bad' : 'unsure', explanation)],
    };
  });
}

export function powerAndSteadyStateLanes({ events }: ScenarioRecord, axis: TimeAxis): ChartLane[] {
  const power = Map.groupBy(eventsOfType(events, 'power'), ({ host }) => host);
  return [
    ...[...power].map(([host, changes]) => ({
      name: `power ${host}`,
      spans: spansFromStateChanges(
        axis,
        changes.map(({ atMs, state }): LaneStateChange =>
          state === 'off' ? { atMs, kind: 'bad', label: `${host} is powered off` } : { atMs },
        ),
      ),
    })),
    {
      name: 'required states',
      spans: eventsOfType(events, 'demand').map(({ fromMs, atMs, what, kept, found }) =>
        createSpan(axis, fromMs, atMs, kept ? 'info' : 'bad', kept ? what : `${what}: not reached, ${found}`),
      ),
    },
    {
      name: 'steady state',
      spans: eventsOfType(events, 'steady').map(({ atMs, when, ok }) =>
        createSpan(axis, atMs, atMs, ok ? 'good' : 'bad', `${ok ? 'steady' : 'not steady'} ${when}`),
      ),
    },
  ];
}
