import { expect, test } from 'vitest';
import { STACKED } from '../../test/fixtures/runs/found-topology.ts';
import { nodeGraceMs } from '../domain/facts.ts';
import type { LiveSeries } from '../record/live-state.ts';
import { waitForNodeGracePeriod } from './node-grace.ts';

const GRACE_MS = nodeGraceMs(STACKED);
const MARKED_MS = 0.85 * GRACE_MS;

interface Course {
  readonly marked?: readonly string[];
  readonly lastHeartbeatMs?: number;
  /** What fails until the lost node is marked. */
  readonly failing?: LiveSeries['capability'];
  readonly isUnreadable?: true;
}

async function waitedMs({
  marked = ['lost'],
  lastHeartbeatMs = Infinity,
  failing = 'apiserver',
  isUnreadable,
}: Course): Promise<number> {
  let nowMs = 0.5 * GRACE_MS;
  const live = {
    series: new Map([['probe', { capability: failing, newestMs: 0 }]]),
    get nodeController() {
      return { holder: 'other', leadsSinceMs: 0, renewedMs: nowMs };
    },
    get nodesNotReady() {
      return nowMs < MARKED_MS ? [] : marked;
    },
    get failingSeries() {
      return nowMs < MARKED_MS ? ['probe'] : [];
    },
  };
  const readHeartbeats = (): Promise<Map<string, number>> =>
    isUnreadable
      ? Promise.reject(new Error('timeout'))
      : Promise.resolve(new Map(Object.entries({ lost: 0, other: Math.min(nowMs, lastHeartbeatMs) })));
  const context = { live, readHeartbeats, topology: STACKED, signal: new AbortController().signal };
  await waitForNodeGracePeriod(context, 0, () => (nowMs += 0.2 * GRACE_MS));
  return nowMs;
}

test('the wait ends when the lost node is marked and the others report', async () => {
  expect(await waitedMs({})).toBeCloseTo(0.9 * GRACE_MS);
});

test.each<[string, Course]>([
  ['no node is marked', { marked: [] }],
  ['another node fell silent soon after the fault', { lastHeartbeatMs: 3_000 }],
  ['clients failed until the node was marked', { failing: 'dns' }],
  ['the heartbeats cannot be read', { isUnreadable: true }],
])('the wait takes the whole period if %s', async (_, course) => {
  expect(await waitedMs(course)).toBeGreaterThan(GRACE_MS);
});
