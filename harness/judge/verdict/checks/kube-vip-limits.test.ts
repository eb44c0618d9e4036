// A real run with kube-vip: the VIP moved 17.5 s and 19.8 s after the fault.
import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { describe, expect, test } from 'vitest';
import { parseRun } from '../../../../test/fixtures/runs/record-of.ts';
import type { ScenarioRecord } from '../../../record/events.ts';
import { outcomeAsExpected } from './outcome-as-expected.ts';
import { vipMovedWithinBudget } from './vip-moved-within-budget.ts';

const file = new URL('../../../../test/fixtures/runs/recorded/v1.34.3-kube-vip.jsonl.gz', import.meta.url);
const { scenarios } = parseRun(gunzipSync(readFileSync(file)).toString('utf8'));

/** The scenario as it would be with another duration of the lease. */
function recorded(name: string, durationS = 15): ScenarioRecord {
  const record = scenarios.find(({ started }) => started.scenario === name);
  const found = record?.run.topology.cluster;
  if (!record || !found?.vip.lease) throw new Error(`no record of ${name} with a lease`);
  const vip = { ...found.vip, lease: { ...found.vip.lease, durationS } };
  const topology = { ...record.run.topology, cluster: { ...found, vip } };
  return { ...record, run: { ...record.run, topology } };
}

/** With a lease of 5 s, and an etcd that elects its leader at once. */
function tightened(name: string): ScenarioRecord {
  const record = recorded(name, 5);
  const { cluster } = record.run.topology;
  if (!cluster) throw new Error('no cluster');
  const timers = { ...cluster.timers, etcdElection: { value: 0, from: 'the test' } };
  return {
    ...record,
    run: { ...record.run, topology: { ...record.run.topology, cluster: { ...cluster, timers } } },
  };
}

describe.each([
  ['kill-apiserver-on-vip-holder', 24_800],
  // With an election of etcd.
  ['isolate-vip-holder', 34_800],
])('%s', (name, limitMs) => {
  test('the takeover has a limit that follows from the lease', () => {
    const { verdict, limit } = vipMovedWithinBudget.judge(recorded(name)) ?? {};
    expect(limit).toBe(`≤ ${limitMs / 1000} s until cp-a or cp-b holds the VIP`);
    expect(verdict).toBe('pass');
    expect(vipMovedWithinBudget.judge(tightened(name))?.verdict).toBe('fail');
  });

  test('the outage has a limit that follows from the lease', () => {
    const tooLong = /api-vip-new .*; the design allows 15\.0 s/;
    expect(outcomeAsExpected.judge(recorded(name)).explanation).not.toMatch(tooLong);
    expect(outcomeAsExpected.judge(tightened(name)).explanation).toMatch(tooLong);
  });
});

test('a fault that leaves the lease alone moves nothing', () => {
  const record = recorded('isolate-vip-holder');
  const events = record.events.map((event) =>
    event.type === 'fault.prepared'
      ? { ...event, target: 'worker-1', effect: { hostsDown: ['worker-1'] } }
      : event,
  );
  const { verdict, explanation } = vipMovedWithinBudget.judge({ ...record, events }) ?? {};
  expect(verdict).toBe('invalid');
  expect(explanation).toMatch(/^isolate-host on worker-1 does not move the VIP from cp-c/);
});
