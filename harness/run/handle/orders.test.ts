import { expect, test } from 'vitest';
import { explainError, UsageError } from '../../util/errors.ts';
import { resolveRunRequest } from '../options/complete-request.ts';
import { orderOfFault, orderOfScenario } from './orders.ts';

const run = await resolveRunRequest({ limits: ['api outage 5s'] }, () => undefined, true);
const FAILOVER = { fault: 'power-off', target: 'vip-holder' } as const;

test('a fault gets a name, its own limits, and the limits of the lab', async () => {
  expect(await orderOfFault(run, { ...FAILOVER, limits: ['service outage 1s'] })).toMatchObject({
    scenario: 'during-power-off-vip-holder',
    limits: ['api outage 5s', 'service outage 1s'],
  });
  expect((await orderOfFault(run, { ...FAILOVER, name: '../Orders: survive' })).scenario).toBe(
    'orders-survive',
  );
});

test.each<[string, () => Promise<unknown>]>([
  ['did you mean power-off', () => orderOfFault(run, { ...FAILOVER, fault: 'power-of' as never })],
  ['did you mean vip-holder', () => orderOfFault(run, { ...FAILOVER, target: 'vip-holdr' })],
  ['master7', () => orderOfFault(run, { ...FAILOVER, target: 'master7' })],
  ['target must be', () => orderOfFault(run, { ...FAILOVER, target: [] })],
  ['parameter of power-off', () => orderOfFault(run, { ...FAILOVER, params: { stays: true } as never })],
  ['unknown check', () => orderOfFault(run, { ...FAILOVER, checks: ['vip-moved' as never] })],
  ['subject of the limit', () => orderOfFault(run, { ...FAILOVER, limits: ['shop outage 1s'] })],
  ['timeoutMs must be', () => orderOfFault(run, { ...FAILOVER, timeoutMs: 0 })],
  ['did you mean power-off-vip-holder', () => orderOfScenario(run, 'power-of-vip-holder', {})],
  ['quick is a suite', () => orderOfScenario(run, 'quick', {})],
  ['durationMs must be', () => orderOfScenario(run, 'soak', { durationMs: 3_600_000 })],
])('bad input: %s', async (message, order) => {
  const thrown = await order().catch((error: unknown) => error);
  expect(thrown).toBeInstanceOf(UsageError);
  expect(explainError(thrown)).toContain(message);
});
