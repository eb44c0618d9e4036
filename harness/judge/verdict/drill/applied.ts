// What a change did to a running cluster: its steps, the files and programs that they touched, and the step before the outage.
import { API_ACCESS_CAPABILITIES } from '../../../record/capabilities.ts';
import type { HostChange, ScenarioRecord } from '../../../record/events.ts';
import type { Applied } from '../../result/drill.ts';
import { bootsOf } from '../../timeline/boots.ts';
import { drillCommandsOf } from '../../timeline/drill-view.ts';
import { MIN_NOTICEABLE_OUTAGE_MS } from '../../timeline/outages.ts';
import { eventsOfType, injectedFaults, probeSeriesOf, recordEndMs } from '../../timeline/scenario-view.ts';
import { type Span, spanLengthMs } from '../../timeline/span.ts';
import { CHANGE_SLACK_MS } from '../../timeline/heartbeats.ts';

/** Returns undefined unless the scenario applies something. */
export function appliedOf(record: ScenarioRecord): Applied | undefined {
  const { applies: what } = record.started;
  if (!what) return undefined;
  const changed = eventsOfType(record.events, 'drill.changed').at(-1);
  const { files = [], restarts: all = [] } = changed ?? {};
  // The end of a fault starts programs too.
  const hit = injectedFaults(record).flatMap(({ prepared }) => prepared.target.split(','));
  const restarts = all.filter(({ host }) => !hit.includes(host)).toSorted(byTime);
  const steps = stepsOf(record);
  const outage = longestApiOutageOf(record);
  const shutdowns = bootsOf(record).flatMap(({ host, fromMs }) =>
    hit.includes(host) ? [] : { host, name: 'shutdown', atMs: fromMs },
  );
  const beforeMs =
    outage && (lastBefore([...files, ...restarts, ...shutdowns], outage.fromMs)?.atMs ?? outage.fromMs);
  const hasChanges = files.length + restarts.length > 0;
  return {
    what,
    steps,
    stepBeforeOutage: beforeMs === undefined ? undefined : stepAt(steps, beforeMs)?.name,
    files: files.toSorted(byTime),
    restarts,
    isUnchanged: hasChanges ? false : changed?.unread.length === 0 || undefined,
  };
}

const byTime = (one: HostChange, other: HostChange): number => one.atMs - other.atMs;

export function lastBefore(changes: readonly HostChange[], atMs: number): HostChange | undefined {
  return changes.toSorted(byTime).findLast((one) => one.atMs < atMs + CHANGE_SLACK_MS);
}

/** Returns the step that ran at that time, or else the last one before it. */
export function stepAt(steps: Applied['steps'], atMs: number): Applied['steps'][number] | undefined {
  return steps.findLast(({ fromMs }) => fromMs <= atMs);
}

function stepsOf(record: ScenarioRecord): Applied['steps'] {
  const tasks = eventsOfType(record.events, 'drill.task');
  return drillCommandsOf(record)
    .filter(({ stage }) => stage === 'apply')
    .flatMap(({ name, host, fromMs, toMs = recordEndMs(record) }) => {
      const own = tasks.filter(({ atMs }) => atMs >= fromMs && atMs <= toMs);
      if (own.length === 0) return { name: host === undefined ? name : `${name} on ${host}`, fromMs, toMs };
      return own.map((task, index) => ({
        name: task.name,
        fromMs: task.atMs,
        toMs: own[index + 1]?.atMs ?? toMs,
      }));
    });
}

/** An outage that began before the commands belongs to a fault. */
export function longestApiOutageOf(record: ScenarioRecord): Span | undefined {
  const beganMs = drillCommandsOf(record).find(({ stage }) => stage === 'apply')?.fromMs ?? Infinity;
  return probeSeriesOf(record)
    .flatMap(({ definition, outages }) => (API_ACCESS_CAPABILITIES.has(definition.capability) ? outages : []))
    .filter(
      ({ startMs, lowerMs }) => startMs > beganMs - CHANGE_SLACK_MS && lowerMs >= MIN_NOTICEABLE_OUTAGE_MS,
    )
    .map(({ startMs, lastFailedMs }) => ({ fromMs: startMs, toMs: lastFailedMs }))
    .toSorted((one, other) => spanLengthMs(other) - spanLengthMs(one))[0];
}
