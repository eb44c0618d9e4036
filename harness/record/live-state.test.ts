import { expect, test } from 'vitest';
import { sampleAt } from '../../test/fixtures/runs/sample-at.ts';
import type { ProbeDefinition } from './events.ts';
import { LiveState } from './live-state.ts';

const series = (name: string): ProbeDefinition => ({
  name,
  capability: 'api',
  kind: 'https',
  url: '',
  connection: 'new',
  intervalMs: 100,
  timeoutMs: 1_000,
});

test('a series is failing from a failed sample until the next good one', () => {
  const live = new LiveState();
  live.see({ type: 'probes.started', atMs: 0, probes: [series('a'), series('b')] });
  live.see(sampleAt(1, false, 1, 'a'));
  live.see(sampleAt(1, true, 1, 'b'));
  expect(live.failingSeries).toEqual(['a']);
  live.see(sampleAt(1, true, 1, 'a'));
  expect(live.failingSeries).toEqual([]);
});

test('a series that lost a share of its requests is failing until the pause that ends the disruption', () => {
  const live = new LiveState();
  live.see({ type: 'probes.started', atMs: 0, probes: [series('a')] });
  for (let index = 0; index < 30; index += 1) live.see(sampleAt(100 * index, index % 3 !== 0, 1, 'a'));
  expect([live.failingSeries, live.recoveringSeries]).toEqual([['a'], ['a']]);
  for (let index = 30; index < 85; index += 1) live.see(sampleAt(100 * index, true, 1, 'a'));
  expect([live.failingSeries, live.recoveringSeries]).toEqual([[], []]);
});
