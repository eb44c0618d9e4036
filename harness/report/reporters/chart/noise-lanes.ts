// Builds the chart lanes for the quality of the measurement: delays of the samplers, and CPU load from other processes.
import { coresUsedByOtherWork } from '../../../judge/timeline/measurement/machine.ts';
import { eventsOfType } from '../../../judge/timeline/scenario-view.ts';
import type { ScenarioRecord } from '../../../record/events.ts';
import { pluralize } from '../../../util/text.ts';
import type { ChartLane } from '../../chart.ts';
import { type TimeAxis, createSpan } from './axis.ts';

/** A sampler that is later than this is marked, because its samples appear at the wrong place in the chart. */
const MAX_SAMPLER_DELAY_MS = 50;
/** Other processes that use more CPU cores than this may disturb the measurement. Docker and the kernel alone need a tenth of a core. */
const MAX_BACKGROUND_CPU_CORES = 0.4;

export function measurementNoiseLanes(record: ScenarioRecord, axis: TimeAxis): ChartLane[] {
  return [...samplerDelayLanes(record, axis), backgroundCpuLane(record, axis)];
}

function samplerDelayLanes({ events }: ScenarioRecord, axis: TimeAxis): ChartLane[] {
  const samplers = Map.groupBy(eventsOfType(events, 'noise'), ({ from }) => from);
  return [...samplers].map(([from, windows]) => ({
    name: `sampler ${from === undefined ? 'on the observer' : `in ${from}`}`,
    spans: windows.map(({ atMs, windowMs, latenessMsMax, lost }) =>
      createSpan(
        axis,
        atMs - windowMs,
        atMs,
        lost > 0 ? 'bad' : latenessMsMax > MAX_SAMPLER_DELAY_MS ? 'unsure' : 'good',
        `delay up to ${latenessMsMax.toFixed(1)} ms, ${pluralize(lost, 'sample')} lost`,
      ),
    ),
  }));
}

function backgroundCpuLane({ events }: ScenarioRecord, axis: TimeAxis): ChartLane {
  return {
    name: 'other CPU load',
    spans: eventsOfType(events, 'machine').map((load) => {
      const other = coresUsedByOtherWork(load);
      return createSpan(
        axis,
        load.atMs - load.windowMs,
        load.atMs,
        other > MAX_BACKGROUND_CPU_CORES ? 'unsure' : 'good',
        `${load.busyCores.toFixed(1)} of ${load.cores} cores busy, ${other.toFixed(2)} with other processes`,
      );
    }),
  };
}
