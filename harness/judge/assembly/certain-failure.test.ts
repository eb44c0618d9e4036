// Replays recorded scenarios up to a moment of their fault.
import { expect, test } from 'vitest';
import { recordedWithLimit } from '../../../test/fixtures/runs/recorded/read.ts';
import type { RunStarted, ScenarioRecord } from '../../record/events.ts';
import { findCertainFailure } from './certain-failure.ts';
import { injectedFaults } from '../timeline/scenario-view.ts';

const WITH_FILES = { lint: { accept: [] } };

function after(
  seconds: number,
  journal: string,
  run: Partial<RunStarted>,
  limit = 'api outage 15s',
): ScenarioRecord {
  const [record] = recordedWithLimit(`../cases/${journal}`, limit).scenarios;
  const [fault] = record ? injectedFaults(record) : [];
  if (!record || !fault) throw new Error('no fault');
  const untilMs = fault.injected.toMs + 1000 * seconds;
  expect(untilMs).toBeLessThan(fault.healingMs ?? 0);
  const events = record.events.filter(({ atMs }) => atMs <= untilMs);
  return { ...record, run: { ...record.run, ...run }, events, finished: undefined, logs: undefined };
}

const isCertain = (record: ScenarioRecord): boolean => findCertainFailure(record) !== undefined;

test('a slow setting in your files is certain soon after the limit', () => {
  const at = (seconds: number): boolean => isCertain(after(seconds, 'haproxy-checks-every-10s', WITH_FILES));
  expect([14, 16, 19].map(at)).toEqual([false, false, true]);
});

test('a broken limit is not enough while the cause is unknown', () => {
  const at = (seconds: number): boolean => isCertain(after(seconds, 'balancer-only-connects', {}));
  expect([25, 40].map(at)).toEqual([false, true]);
});

test('an outage lasts until it has outlasted a weakness that may break the limit', () => {
  const entry = {
    scenario: '*',
    cause: 'balancer-keeps-lost-server',
    upToMs: 60_000,
    overLimits: true,
    reason: 'known',
  };
  const at = (seconds: number): boolean =>
    isCertain(after(seconds, 'balancer-only-connects', { accept: [entry] }));
  expect([55, 70].map(at)).toEqual([false, true]);
});

test('an outage within the limit goes on', () => {
  expect(isCertain(after(90, 'balancer-only-connects', WITH_FILES, 'api outage 5m'))).toBe(false);
});
