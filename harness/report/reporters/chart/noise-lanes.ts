// Builds the chart lanes for the quality of the measurement: delays of the samplers, and CPU load from other processes.
import { otherCores } from '../../../judge/measurement/machine.ts';
import { eventsOfType } from '../../../judge/scenario-view.ts';
import type { ScenarioRecord } from '../../../record/events.ts';
import { groupedBy } from '../../../util/grouped.ts';
import { count } from '../../../util/text.ts';
import type { Lane } from '../../chart.ts';
import { type Axis, span } from './axis.ts';

/** A sampler that is later than this is marked, because its samples appear at the wrong place in the chart. */
const LATE_MS = 50;
/** Other processes that use more CPU cores than this may disturb the measurement. Docker and the kernel alone need a tenth of a core. */
const OTHER_CORES = 0.4;

export function noiseLanes(record: ScenarioRecord, axis: Axis): Lane[] {
  return [...samplerLanes(record, axis), machineLane(record, axis)];
}

function samplerLanes({ events }: ScenarioRecord, axis: Axis): Lane[] {
  const samplers = groupedBy(eventsOfType(events, 'noise'), ({ from }) => from);
  return [...samplers].map(([from, windows]) => ({
    name: `sampler ${from === undefined ? 'on the observer' : `in ${from}`}`,
    spans: windows.map(({ atMs, windowMs, latenessMsMax, lost }) =>
      span(
        axis,
        atMs - windowMs,
        atMs,
        lost > 0 ? 'bad' : latenessMsMax > LATE_MS ? 'unsure' : 'good',
        `delay up to ${latenessMsMax.toFixed(1)} ms, ${count(lost, 'sample')} lost`,
      ),
    ),
  }));
}

function machineLane({ events }: ScenarioRecord, axis: Axis): Lane {
  return {
    name: 'other CPU load',
    spans: eventsOfType(events, 'machine').map((load) => {
      const other = otherCores(load);
      return span(
        axis,
        load.atMs - load.windowMs,
        load.atMs,
        other > OTHER_CORES ? 'unsure' : 'good',
        `${load.busyCores.toFixed(1)} of ${load.cores} cores busy, ${other.toFixed(2)} with other processes`,
      );
    }),
  };
}
