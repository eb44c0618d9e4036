// Builds the chart data of a scenario for the report page.
import type { CheckResult } from '../../../judge/result.ts';
import { seriesOf } from '../../../judge/scenario-view.ts';
import type { ScenarioRecord } from '../../../record/events.ts';
import type { Chart, Lane, Row } from '../../chart.ts';
import { nameOf } from '../digest.ts';
import { axisOf } from './axis.ts';
import { changeLanes, clusterLanes } from './cluster-lanes.ts';
import { checkLanes, conditionLanes, injectionLanes } from './fault-lanes.ts';
import { noiseLanes } from './noise-lanes.ts';
import { overviewLanes } from './overview-lanes.ts';
import { probeSteps } from './probe-steps.ts';
import { vipLanes } from './vip-lanes.ts';

/** The maximum number of data points in all series of one scenario, so that browsers can still draw the chart. */
const STEPS_MAX = 60_000;
/** The maximum number of data points in all scenarios of a run, which keeps the page small enough to open. */
const STEPS_OF_RUN_MAX = 900_000;

/** @param checks the judged checks, whose failures the chart marks; empty while the scenario is still running */
export function chartOf(record: ScenarioRecord, checks: readonly CheckResult[] = []): Chart {
  const axis = axisOf(record);
  const all = seriesOf(record);
  const { scenario: name, iteration, attempt } = record.started;
  const { plan, shard } = record.run;
  const planned = Math.max(1, (shard?.wholePlan ?? plan).length);
  const stepsMax = Math.min(STEPS_MAX, STEPS_OF_RUN_MAX / planned) / all.length;
  const faults = injectionLanes(record, axis);
  const series = all.map((one) => ({ ...one, ...probeSteps(one, axis, Math.floor(stepsMax)) }));
  const [changes, notPassed] = [changeLanes(record, axis), checkLanes(checks, axis)];
  const probes = series.map((one) => ({ ...one, spans: one.row.spans }));
  return {
    name: nameOf({ name, iteration, attempt }),
    fromMs: Math.floor(axis.startMs - axis.originMs),
    toMs: Math.ceil(axis.endMs - axis.originMs),
    faults: faults.flatMap(({ spans }) => spans),
    overview: overviewLanes(record, axis, { faults, changes, checks: notPassed, probes }),
    rows: [
      ...rows('Checks not passed', notPassed),
      ...rows('Faults', [...faults, ...conditionLanes(record, axis)]),
      ...rows('VIP', vipLanes(record, axis)),
      ...rows('Cluster', [...changes, ...clusterLanes(record, axis)]),
      // Every probe gets a row, even if it has no samples.
      ...series.map(({ row }) => row),
      ...rows('Noise', noiseLanes(record, axis)),
    ],
    series: series.map(({ latencies }) => latencies),
  };
}

function rows(group: string, lanes: readonly Lane[]): Row[] {
  return lanes.filter(({ spans }) => spans.length > 0).map((lane) => ({ group, ...lane }));
}
