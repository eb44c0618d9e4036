import { describe, expect, test } from 'vitest';
import { changed, failed, inserted, isBetween } from '../../../../test/fixtures/runs/altered.ts';
import { goodRun, HOLDER, MOMENTS, SUCCESSOR, vipAddress } from '../../../../test/fixtures/runs/good-run.ts';
import { recordOf, reportOf } from '../../../../test/fixtures/runs/record-of.ts';
import type { JournalEvent } from '../../../record/events.ts';
import { type Chart, FAILED_LATENCY, type ChartRow, type SpanKind } from '../../chart.ts';
import { buildScenarioChart } from './index.ts';

const chart = buildScenarioChart(recordOf(goodRun()));

function lane(of: Chart, group: string, name: string): ChartRow {
  const found = of.rows.find((row) => row.group === group && row.name === name);
  if (!found) throw new Error(`no lane ${name} in ${group}`);
  return found;
}

function timeOf({ spans }: ChartRow, kind: SpanKind): number {
  return spans.reduce((sum, [from, to, one]) => sum + (one === kind ? to - from : 0), 0);
}

describe('the chart of a power cut', () => {
  test('has its origin at the fault, which is shaded until it is healed', () => {
    const healedMs = MOMENTS.healedMs - MOMENTS.faultFromMs;
    expect(chart.faults).toEqual([[0, Math.round(healedMs), 'fault', `power-off on ${HOLDER}`]]);
    expect(chart.fromMs).toBeLessThan(0);
    expect(chart.toMs).toBeGreaterThan(healedMs);
  });

  test('shows the holders of the VIP, and how long it had none', () => {
    expect(lane(chart, 'VIP', HOLDER).spans[0]?.[2]).toBe('good');
    expect(lane(chart, 'VIP', SUCCESSOR).spans.find(([, , kind]) => kind === 'good')?.[0]).toBe(3480);
    expect(timeOf(lane(chart, 'VIP', 'no holder'), 'bad')).toBe(3450);
  });

  test('has lanes for faults, VIP, cluster, probes and noise', () => {
    const groups = new Set(chart.rows.map(({ group }) => group));
    expect([...groups]).toEqual(['Faults', 'VIP', 'Cluster', 'Probes', 'Noise']);
    expect(chart.rows.every(({ spans }) => spans.length > 0)).toBe(true);
  });

  test('has one step for each sample', () => {
    const { events } = recordOf(goodRun());
    for (const { name, latenciesMs } of chart.series) {
      const samples = events.filter((event) => event.type === 'sample' && event.probe === name);
      const seen = latenciesMs.filter((latencyMs) => latencyMs !== null);
      expect([name, seen.length]).toEqual([name, samples.length]);
      const bad = samples.filter((event) => event.type === 'sample' && !event.ok);
      expect(seen.filter((latencyMs) => latencyMs === FAILED_LATENCY)).toHaveLength(bad.length);
    }
  });
});

test('marks when a check failed', () => {
  const events = changed('sample', (sample) =>
    sample.probe === 'api-vip-new' && sample.atMs > MOMENTS.faultFromMs ? failed(sample) : sample,
  );
  const [scenario] = reportOf(events).scenarios;
  const outage = scenario?.result.outages.find(({ probe }) => probe === 'api-vip-new');
  const [mark] = scenario ? lane(scenario.chart, 'Checks not passed', 'outcome-as-expected').spans : [];
  expect(mark?.[0]).toBe(Math.round((outage?.startMs ?? NaN) - MOMENTS.faultFromMs));
  expect(mark?.slice(1, 3)).toEqual([scenario?.chart.toMs, 'bad']);
});

test('two simultaneous VIP holders are marked as bad in both lanes', () => {
  const twice = buildScenarioChart(
    recordOf(
      inserted(
        vipAddress(MOMENTS.probesStartedMs + 1_000, SUCCESSOR, true, 'event'),
        vipAddress(MOMENTS.probesStartedMs + 3_000, SUCCESSOR, false, 'event'),
      ),
    ),
  );
  // VRRP lets both hosts hold the VIP for some milliseconds when the preferred master returns.
  const isBad = (of: Chart, host: string): boolean =>
    lane(of, 'VIP', host).spans.some(([fromMs, toMs, kind]) => kind === 'bad' && toMs - fromMs > 1_000);
  expect([HOLDER, SUCCESSOR].map((host) => isBad(twice, host))).toEqual([true, true]);
  expect([HOLDER, SUCCESSOR].map((host) => isBad(chart, host))).toEqual([false, false]);
});

test('series have steps: latencies, failures and gaps, and spans of equal results', () => {
  const events = goodRun().flatMap((event): JournalEvent[] => {
    if (event.type !== 'sample' || event.probe !== 'api-vip-new') return [event];
    if (isBetween(event, 90_000, 91_000)) return [];
    return [isBetween(event, 92_000, 92_150) ? failed(event) : { ...event, durationMs: 12.345 }];
  });
  const record = recordOf(events);
  const { rows, series } = buildScenarioChart(record);
  const latenciesMs = series.find(({ name }) => name === 'api-vip-new')?.latenciesMs;
  expect(new Set(latenciesMs)).toEqual(new Set([12.3, FAILED_LATENCY, null]));
  const kinds = rows.find(({ name }) => name === 'api-vip-new')?.spans.map(([, , kind]) => kind);
  expect(kinds?.slice(-4)).toEqual(['good', 'good', 'bad', 'good']);
});

test('merged steps keep the worst result', () => {
  const events = changed('sample', (sample) =>
    sample.probe === 'api-vip-new' && isBetween(sample, 90_000, 90_150) ? failed(sample) : sample,
  );
  const record = recordOf(events);
  const plan = Array.from({ length: 600 }, () => 'power-off-vip-holder');
  const [fine, coarse] = [
    buildScenarioChart(record),
    buildScenarioChart({ ...record, run: { ...record.run, plan } }),
  ];
  const seriesIn = ({ series }: Chart): Chart['series'][number] | undefined =>
    series.find(({ name }) => name === 'api-vip-new');
  expect(seriesIn(coarse)?.stepMs).toBeGreaterThan(2 * (seriesIn(fine)?.stepMs ?? Infinity));
  expect(lane(coarse, 'Probes', 'api-vip-new').spans.some(([, , kind]) => kind === 'unsure')).toBe(true);
  expect(seriesIn(coarse)?.latenciesMs.length).toBeLessThan((seriesIn(fine)?.latenciesMs.length ?? 0) / 2);
});
