// Uses the journal of a real upgrade, in which the first node to be upgraded held the VIP.
import { expect, test } from 'vitest';
import { recorded } from '../../../test/fixtures/runs/recorded/read.ts';
import { runOf } from '../../../test/fixtures/runs/record-of.ts';
import type { ScenarioRecord } from '../../record/events.ts';
import { adviseMaintenanceOrder } from './better-order.ts';

const { events, scenarios } = recorded('v1.33.4-upgrade-control-plane');
const HOLDER = '10-10-102-91.master';

test('a step on the VIP holder costs a failover, which a planned move avoids', () => {
  const [order, ...others] = scenarios.flatMap(adviseMaintenanceOrder);
  expect(others).toEqual([]);
  expect(order).toMatchObject({ host: HOLDER });
  expect(order?.movedMs).toBeLessThan(1_000);
  expect(order?.nowMs).toBeGreaterThan(7_000);
});

test('nothing is better if the VIP is elsewhere', () => {
  const moved = events.map((event) =>
    event.type === 'vip.address' ? { ...event, present: event.host.includes('-93.') } : event,
  );
  const elsewhere = runOf(moved).scenarios.map(({ events: all, ...rest }): ScenarioRecord => {
    return { ...rest, events: all.filter((event) => !('target' in event) || !event.target.includes('-93.')) };
  });
  expect(elsewhere.flatMap(adviseMaintenanceOrder)).toEqual([]);
});
