// Builds the chart data of a scenario for the report page.
import { type CheckResult, scenarioDisplayName } from '../../../judge/result/result.ts';
import { probeSeriesOf } from '../../../judge/timeline/scenario-view.ts';
import type { ScenarioRecord } from '../../../record/events.ts';
import type { Chart, ChartLane, ChartRow } from '../../chart.ts';
import { timeAxisOf } from './axis.ts';
import { clusterChangeLanes, clusterLanes } from './cluster-lanes.ts';
import { unmetCheckLanes, powerAndSteadyStateLanes, injectionLanes } from './fault-lanes.ts';
import { healthCheckLanes } from './health-check-lanes.ts';
import { measurementNoiseLanes } from './noise-lanes.ts';
import { overviewLanes } from './overview-lanes.ts';
import { downsampleProbeSeries } from './probe-steps.ts';
import { vipLanes } from './vip-lanes.ts';

/** The maximum number of data points in all series of one scenario, so that browsers can still draw the chart. */
const MAX_POINTS_PER_SCENARIO = 60_000;
/** The maximum number of data points in all scenarios of a run, which keeps the page small enough to open. */
const MAX_POINTS_PER_RUN = 900_000;

/** @param checks the judged checks, whose failures the chart marks; empty while the scenario is still running */
export function buildScenarioChart(record: ScenarioRecord, checks: readonly CheckResult[] = []): Chart {
  const axis = timeAxisOf(record);
  const all = probeSeriesOf(record);
  const { scenario: name, iteration, attempt } = record.started;
  const { plan, shard } = record.run;
  const planned = Math.max(1, (shard?.wholePlan ?? plan).length);
  const stepsMax = Math.min(MAX_POINTS_PER_SCENARIO, MAX_POINTS_PER_RUN / planned) / all.length;
  const faults = injectionLanes(record, axis);
  const series = all.map((one) => ({ ...one, ...downsampleProbeSeries(one, axis, Math.floor(stepsMax)) }));
  const [changes, notPassed] = [clusterChangeLanes(record, axis), unmetCheckLanes(checks, axis)];
  const probes = series.map((one) => ({ ...one, spans: one.row.spans }));
  return {
    name: scenarioDisplayName({ name, iteration, attempt }),
    originMs: axis.originMs,
    fromMs: Math.floor(axis.startMs - axis.originMs),
    toMs: Math.ceil(axis.endMs - axis.originMs),
    faults: faults.flatMap(({ spans }) => spans),
    overview: overviewLanes(record, axis, { faults, changes, checks: notPassed, probes }),
    rows: [
      ...nonEmptyRowsInGroup('Checks not passed', notPassed),
      ...nonEmptyRowsInGroup('Faults', [...faults, ...powerAndSteadyStateLanes(record, axis)]),
      ...nonEmptyRowsInGroup('VIP', vipLanes(record, axis)),
      ...nonEmptyRowsInGroup('Health checks', healthCheckLanes(record, axis)),
      ...nonEmptyRowsInGroup('Cluster', [...changes, ...clusterLanes(record, axis)]),
      // Every probe gets a row, even if it has no samples.
      ...series.map(({ row }) => row),
      ...nonEmptyRowsInGroup('Noise', measurementNoiseLanes(record, axis)),
    ],
    series: series.map(({ latencies }) => latencies),
  };
}

function nonEmptyRowsInGroup(group: string, lanes: readonly ChartLane[]): ChartRow[] {
  return lanes.filter(({ spans }) => spans.length > 0).map((lane) => ({ group, ...lane }));
}
