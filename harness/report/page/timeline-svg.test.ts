import { describe, expect, test } from 'vitest';
import { FAILED_LATENCY, type ChartRow, type LaneSpan } from '../chart.ts';
import { describeRowForScreenReader, describeLatencyAt, spanAt } from './rows.ts';
import { layOutTimeline, timelineSvg } from './timeline-svg.ts';

const faults: LaneSpan[] = [[0, 5000, 'fault', 'power-off on m1']];
const rows: ChartRow[] = [
  { group: 'VIP', name: 'm1', spans: [[-2000, 0, 'good', 'm1 holds the VIP']] },
  { group: 'VIP', name: 'adverts', spans: [[-500, -500, 'info', 'priority 100']] },
  {
    group: 'Probes',
    name: 'api <vip>',
    spans: [
      [-200, 0, 'good', 'ok'],
      [0, 200, 'bad', 'timeout'],
      [300, 400, 'good', 'ok'],
    ],
  },
  { group: 'Noise', name: 'sampler', spans: [[-2000, 8000, 'good', 'late by 1 ms']] },
];

describe('rows', () => {
  test('have a span at a given time, or a point in time nearby', () => {
    const [held, adverts] = rows;
    expect(held && spanAt(held, -1000, 10)?.[3]).toBe('m1 holds the VIP');
    expect(adverts && spanAt(adverts, -480, 50)?.[3]).toBe('priority 100');
    expect(adverts && spanAt(adverts, 100, 50)).toBeUndefined();
  });

  test('have a description for screen readers', () => {
    expect(rows.map(describeRowForScreenReader)[2]).toBe('api <vip>: timeout from 0.0 s to 0.2 s');
  });
});

describe('the timeline SVG', () => {
  const view = { fromMs: -2000, toMs: 8000 };
  const svg = timelineSvg({ rows, faults }, view, layOutTimeline(rows, 1210));

  test('draws every span at its time', () => {
    // 1000 px for 10 s, right of the names.
    expect(svg).toContain('<rect class="shade" x="410.0"');
    expect(svg).toMatch(/<rect class="good" x="210\.0" y="[\d.]+" width="200\.0"/);
    expect(svg).toContain('timeout, +0.00 s to +0.20 s');
  });

  test('clips spans to the view', () => {
    const zoomed = timelineSvg({ rows, faults }, { fromMs: 1000, toMs: 2000 }, layOutTimeline(rows, 1210));
    expect(zoomed).not.toContain('m1 holds the VIP, ');
    expect(zoomed).toContain('<rect class="shade" x="210.0" y="22" width="1000.0"');
  });

  test('plots the latency of a probe below the rows, and marks its failures', () => {
    const series = {
      name: 'api',
      fromMs: -200,
      stepMs: 100,
      latenciesMs: [3, null, 40, FAILED_LATENCY, null, 5],
    };
    const plot = timelineSvg({ rows, faults }, view, layOutTimeline(rows, 1210), series);
    expect(plot).toContain('Latency of api');
    expect([...plot.matchAll(/>(\d+ ms)</g)].map(([, text]) => text)).toEqual(['1 ms', '10 ms', '100 ms']);
    // A single missing sample does not interrupt the line; a failure does.
    expect(plot).toMatch(/class="latency" d="M[\d. ]+h0L[\d. ]+h0M[\d. ]+h0"/);
    expect(plot).toMatch(/class="failures" d="M[\d. ]+v8"/);
    expect([-150, -50, 150].map((atMs) => describeLatencyAt(series, atMs))).toEqual([
      '3 ms',
      'no sample',
      'failed',
    ]);
  });

  test('escapes names, and puts them above their rows on narrow pages', () => {
    expect(svg).toContain('api &lt;vip>');
    expect([layOutTimeline(rows, 1210).left, layOutTimeline(rows, 390).left]).toEqual([210, 0]);
  });
});
