// Renders metrics.prom for the textfile collector of the node exporter, in the Prometheus text format 0.0.4.
import { scenarioDisplayName, type ScenarioResult } from '../../judge/result/result.ts';
import { longestOutageOf } from '../../judge/timeline/streaks.ts';
import { VERDICTS } from '../../judge/result/verdict.ts';
import type { RunReport } from '../report.ts';
import { measureVipTakeover } from './digest.ts';

/** The labels and value of one Prometheus sample. A sample whose value is undefined is not written. */
type MetricSample = readonly [labels: Readonly<Record<string, string>>, value: number | undefined];

export function renderPrometheusMetrics({ result: { run, verdict, noise, scenarios } }: RunReport): string {
  const { id, topology, profile, provider, seed } = run;
  const about = { run: id, topology, profile, provider, seed: String(seed) };
  const finishedMs = Date.parse(run.finishedAt ?? run.startedAt);
  const ofRun = (name: string, help: string, samples: readonly MetricSample[]): string =>
    renderMetricFamily(`holdfast_run_${name}`, help, samples);
  const ofScenarios = (
    name: string,
    help: string,
    of: (one: ScenarioResult) => readonly MetricSample[],
  ): string =>
    renderMetricFamily(
      `holdfast_scenario_${name}`,
      help,
      scenarios.flatMap((one) =>
        of(one).map(([labels, value]): MetricSample => [
          { scenario: scenarioDisplayName(one), ...labels },
          value,
        ]),
      ),
    );
  return [
    ofRun('info', 'Labels of the last run; always 1.', [[about, 1]]),
    ofRun('finished_timestamp_seconds', 'End time of the run, or its start time if it did not end.', [
      [{}, finishedMs / 1000],
    ]),
    ofRun(
      'verdict',
      '1 for the verdict of the run, 0 for all others.',
      VERDICTS.map((name) => [{ verdict: name }, name === verdict ? 1 : 0]),
    ),
    ofRun('lost_samples', 'Number of samples that were due but not sent.', [[{}, noise.lostSamples]]),
    ofScenarios('verdict', '1 for the verdict of the scenario.', (one) => [[{ verdict: one.verdict }, 1]]),
    ofScenarios('checks', 'Number of checks of the scenario, by verdict.', ({ checks }) =>
      VERDICTS.map((name) => [{ verdict: name }, checks.filter((one) => one.verdict === name).length]),
    ),
    ofScenarios(
      'clean',
      '1 if the cluster was restored: its fingerprint is the same as before.',
      ({ cleanliness }) => [[{}, cleanliness === 'clean' ? 1 : 0]],
    ),
    ofScenarios(
      'longest_outage_seconds',
      'Longest outage seen by a probe: lower bound, and upper bound if known.',
      longestOutageSamples,
    ),
    ofScenarios('answered_ratio', 'Share of requests that succeeded, by probe.', ({ probes }) =>
      probes.map(({ name, availability }) => [{ probe: name }, availability]),
    ),
    ofScenarios('takeover_seconds', 'Time from the fault until a host took over the VIP.', (one) => [
      [{}, msToSeconds(measureVipTakeover(one)?.ms)],
    ]),
    ofScenarios(
      'takeover_allowed_seconds',
      'Promised time of the VIP takeover, from the live keepalived configuration.',
      (one) => [[{}, msToSeconds(measureVipTakeover(one) && one.budget?.totalMs)]],
    ),
  ].join('');
}

function msToSeconds(ms: number | undefined): number | undefined {
  return ms === undefined ? undefined : ms / 1000;
}

function longestOutageSamples(result: ScenarioResult): MetricSample[] {
  return [...Map.groupBy(result.outages, ({ probe }) => probe)].flatMap(([probe, own]): MetricSample[] => {
    const longest = longestOutageOf(own);
    return [
      [{ probe, bound: 'lower' }, msToSeconds(longest?.lowerMs)],
      [{ probe, bound: 'upper' }, msToSeconds(longest?.upperMs)],
    ];
  });
}

/** Renders one metric family as a gauge. Returns an empty string if no sample has a value. */
function renderMetricFamily(name: string, help: string, samples: readonly MetricSample[]): string {
  const lines = samples.flatMap(([labels, value]) => {
    if (value === undefined) return [];
    const written = Object.entries(labels).map(([key, text]) => `${key}="${escapeLabelValue(text)}"`);
    return `${name}${written.length === 0 ? '' : `{${written.join(',')}}`} ${value}`;
  });
  if (lines.length === 0) return '';
  return [`# HELP ${name} ${help}`, `# TYPE ${name} gauge`, ...lines, ''].join('\n');
}

function escapeLabelValue(text: string): string {
  return text.replaceAll('\\', '\\\\').replaceAll('"', '\\"').replaceAll('\n', '\\n');
}
