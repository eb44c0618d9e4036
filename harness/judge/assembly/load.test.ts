import { expect, test } from 'vitest';
import { goodRun } from '../../../test/fixtures/runs/good-run.ts';
import { recordOf } from '../../../test/fixtures/runs/record-of.ts';
import type { JournalEvent } from '../../record/events.ts';
import { summarizeBackgroundLoad } from './load.ts';

test('the load of a scenario is summed up', () => {
  const events = goodRun();
  const at = events.findIndex(({ type }) => type === 'fault.injected');
  const report = {
    ...({ type: 'load', level: 'busy', perS: 50, windowMs: 1_000, requests: 40, failures: 1 } as const),
    ...{ latenciesMs: { 5: 38, 200: 1 }, cpuMs: 50, objects: 1_000, allowedPerS: 50 },
  };
  const during: readonly JournalEvent[] = [
    { ...report, atMs: events[at]?.atMs ?? 0 },
    { ...report, atMs: events[at]?.atMs ?? 0, requests: 20, latenciesMs: { 5: 19 }, allowedPerS: 35 },
  ];
  expect(summarizeBackgroundLoad(recordOf(events))).toBeUndefined();
  expect(summarizeBackgroundLoad(recordOf([...events.slice(0, at), ...during, ...events.slice(at)]))).toEqual(
    {
      ...{ level: 'busy', wantedPerS: 50, perS: 30, requests: 60, failures: 2, cores: 0.05 },
      ...{ latencyMs: { p50: 5, p95: 5, p99: 200, max: 200 }, heldBackToPerS: 35, objects: 1_000 },
    },
  );
});

test.each([
  [
    'seconds without a success',
    [
      [9, 0],
      [0, 0],
      [9, 9],
      [9, 9],
      [9, 1],
      [9, 9],
    ],
    3_000,
  ],
  [
    'no idle seconds',
    [
      [9, 0],
      [0, 0],
      [0, 0],
      [9, 1],
    ],
    undefined,
  ],
] as const)('the outage of the load counts %s', (_, seconds, expected) => {
  const record = recordOf(goodRun());
  const events = seconds.map(([requests, failures], index): JournalEvent => ({
    ...({ type: 'load', atMs: 1_000 * index, level: 'light', perS: 10, windowMs: 1_000 } as const),
    ...{ requests, failures, latenciesMs: {}, cpuMs: 5, objects: 100, allowedPerS: 10 },
  }));
  expect(summarizeBackgroundLoad({ ...record, events })?.longestOutageMs).toBe(expected);
});
