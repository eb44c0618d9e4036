import { expect, test } from 'vitest';
import { BAD_RUNS } from '../../../../test/fixtures/runs/bad-runs.ts';
import { goodRun } from '../../../../test/fixtures/runs/good-run.ts';
import { runOf } from '../../../../test/fixtures/runs/record-of.ts';
import { recorded } from '../../../../test/fixtures/runs/recorded/read.ts';
import type { JournalEvent } from '../../../record/events.ts';
import type { CheckResult } from '../../result/result.ts';
import { judgeRun } from '../../assembly/judge.ts';

function resultOf(events: readonly JournalEvent[]): CheckResult | undefined {
  return judgeRun(runOf(events)).scenarios[0]?.checks.find(({ name }) => name === 'other-nodes-ready');
}

/** A worker was without power for 89 s. */
const { events: long } = recorded('v1.34.3-webhook');

test('the other nodes stayed Ready during a long fault', () => {
  expect(resultOf(long)).toMatchObject({ verdict: 'pass', measured: { value: 4, unit: 'of 4 nodes' } });
});

test.each<[when: string, events: readonly JournalEvent[]]>([
  ['during a short fault', goodRun()],
  ['without a controller-manager', long.filter(({ type }) => type !== 'lease')],
  [
    'if the watch on the cluster ended early',
    long.filter(({ type, atMs }) => type !== 'lease' || atMs < 55_000),
  ],
])('nothing is known %s', (_, events) => {
  expect(resultOf(events)).toBeUndefined();
});

test('a node that is lost while no client reaches the API is not judged', () => {
  const run = BAD_RUNS.find(({ check }) => check === 'other-nodes-ready')?.events() ?? [];
  expect(resultOf(run)).toMatchObject({ verdict: 'fail', moment: { fromMs: 90_000, toMs: 94_000 } });
  const down = run.map((event): JournalEvent => {
    return event.type === 'sample' && event.atMs > 66_000
      ? { ...event, ok: false, failure: 'timeout' }
      : event;
  });
  expect(resultOf(down)).toBeUndefined();
});
