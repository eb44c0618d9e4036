import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { loadTopology } from '../../config/read-topology.ts';
import type { ProbeDefinition, Sample } from '../../record/events.ts';
import { isControlSampleDisturbed } from '../../record/folding.ts';
import { scaleSeriesToPace, describeProbeLoad, findSustainablePace } from './baseline.ts';
import { selectProbes } from './selection.ts';

/** A server that works on one request at a time. */
const server = (roundTripMs: number, workMs: number) => (atOnce: number) =>
  Promise.resolve(
    Array.from({ length: atOnce }, (_, index) => ({
      roundTripMs,
      usualMs: 3 * roundTripMs + (index + 1) * workMs,
    })),
  );

test.each([
  ['near and fast', server(1, 5), { intervalMs: 100, timeoutMs: 1_000 }],
  ['far away', server(600, 5), { intervalMs: 100, timeoutMs: 4_000 }],
  ['behind a proxy that starts a program for each connection', server(1, 120), { intervalMs: 500 }],
  ['slow', server(1, 400), { intervalMs: 2_000, timeoutMs: 7_000 }],
])('the pace for a cluster that is %s', async (_, time, pace) => {
  expect(await findSustainablePace(time, {})).toMatchObject(pace);
  expect(await findSustainablePace(time, { intervalMs: 50, timeoutMs: 9_000 })).toMatchObject({
    intervalMs: 50,
    timeoutMs: 9_000,
  });
});

test.each([
  { usualMs: 6, cores: 2, intervalMs: 100 },
  { usualMs: 9, cores: 2, intervalMs: 200 },
  { usualMs: 12, cores: 2, intervalMs: 200 },
  { usualMs: 14, cores: 2, intervalMs: 500 },
  { usualMs: 13, cores: 4, intervalMs: 100 },
  { usualMs: 13, cores: undefined, intervalMs: 100 },
])(
  '$usualMs ms on $cores shared cores give an interval of $intervalMs ms',
  async ({ usualMs, cores, intervalMs }) => {
    expect(await findSustainablePace(server(0, usualMs), {}, cores)).toMatchObject({
      intervalMs,
      timeoutMs: 1_000,
    });
  },
);

test('slow cores that have too many hosts get a slower pace still, and fast ones do not', async () => {
  expect(await findSustainablePace(server(0, 9), {}, 2, true)).toMatchObject({ intervalMs: 500 });
  expect(await findSustainablePace(server(0, 6), {}, 2, true)).toMatchObject({ intervalMs: 100 });
});

test('a shortest interval slows a fast lab, and leaves a slower pace alone', async () => {
  const wanted = { minIntervalMs: 200 };
  expect(await findSustainablePace(server(0, 6), wanted, 2)).toMatchObject({ intervalMs: 200 });
  expect(await findSustainablePace(server(0, 9), wanted, 2, true)).toMatchObject({ intervalMs: 500 });
});

test('without an answer there is no pace', async () => {
  expect(await findSustainablePace(() => Promise.resolve([]), {})).toBeUndefined();
});

const { topology } = loadTopology('reference');

test.each([
  [100, 5_000],
  [200, 10_000],
])('with a sample every %d ms, a new pod starts every %d ms', (intervalMs, podIntervalMs) => {
  const pace = { intervalMs, timeoutMs: 1_000, roundTripMs: 1, usualMs: 5 };
  const newPods = selectProbes({ topology, runsNewPods: true }, { only: ['new-pod'] });
  expect(newPods.map((one) => scaleSeriesToPace(one, pace).intervalMs)).toEqual([podIntervalMs]);
});

test.each([100, 500, 2_000])('the manual has the cost of a watch with an interval of %d ms', (intervalMs) => {
  const pace = { intervalMs, timeoutMs: 1_000, roundTripMs: 1, usualMs: 5 };
  const series = selectProbes({ topology, readOnly: { collection: '/services', name: 'one' } }).map((one) =>
    scaleSeriesToPace(one, pace),
  );
  const [, requests, handshakes] =
    /([\d.]+) requests .*, ([\d.]+) of them/.exec(describeProbeLoad(series, pace).join()) ?? [];
  expect(readFileSync(new URL('../../../docs/watch.md', import.meta.url), 'utf8')).toMatch(
    new RegExp(`\\| ${requests} +\\| ${handshakes} +\\|`),
  );
});

test.each([
  { intervalMs: 100, timeoutMs: 1_000, everyMs: 100, disturbingMs: [254, 2_100] },
  { intervalMs: 500, timeoutMs: 300, everyMs: 100, disturbingMs: [254, 2_100] },
  { intervalMs: 100, timeoutMs: 4_000, everyMs: 100, disturbingMs: [2_100] },
  { intervalMs: 2_000, timeoutMs: 8_000, everyMs: 800, disturbingMs: [2_100] },
])(
  'with a timeout of $timeoutMs ms, control samples of $disturbingMs ms are disturbed',
  ({ everyMs, disturbingMs, ...timing }) => {
    const [control] = selectProbes({ topology })
      .filter(({ capability }) => capability === 'control')
      .map((one) => scaleSeriesToPace(one, { ...timing, roundTripMs: 1, usualMs: 5 }));
    const isDisturbing = (durationMs: number): boolean =>
      isControlSampleDisturbed(control as ProbeDefinition, { ok: true, durationMs } as Sample);
    expect([40, 254, 2_100].filter(isDisturbing)).toEqual(disturbingMs);
    expect(control?.intervalMs).toBe(everyMs);
  },
);

test('writes to a distant cluster do not queue', () => {
  const pace = { intervalMs: 100, timeoutMs: 4_000, roundTripMs: 600, usualMs: 1_800 };
  expect(
    selectProbes({ topology }, { only: ['api-write'] }).map((one) => scaleSeriesToPace(one, pace).intervalMs),
  ).toEqual([1_200]);
});

test.each([100, 500, 2_000])(
  'at an interval of %d ms, the watch has time for the next write',
  (intervalMs) => {
    const pace = { intervalMs, timeoutMs: 1_000, roundTripMs: 1, usualMs: 5 };
    const [write, watch] = selectProbes({ topology }, { only: ['api-write', 'api-watch'] }).map((one) =>
      scaleSeriesToPace(one, pace),
    );
    expect((watch?.timeoutMs ?? 0) - (write?.intervalMs ?? 0)).toBe(800);
  },
);

test.each([
  [100, 1_000, [200, 200]],
  [500, 1_000, [400, 1_000]],
  [2_000, 8_000, [3_200, 4_000]],
])('at %d ms and a timeout of %d ms, chance fakes no outage of DNS', (intervalMs, timeoutMs, expected) => {
  const context = { topology: loadTopology('stacked').topology, dnsAddress: '10.96.0.10' };
  const series = selectProbes(context).filter(({ capability }) => capability === 'dns');
  const pace = { intervalMs, timeoutMs, roundTripMs: 5, usualMs: 14 };
  const firsts = ['new', 'reused'].flatMap((kind) =>
    series.filter(({ connection }) => connection === kind).slice(0, 1),
  );
  expect(firsts.map((one) => scaleSeriesToPace(one, pace).intervalMs)).toEqual(expected);
});
