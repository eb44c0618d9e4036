import { expect, test } from 'vitest';
import { defineFunctionProbe } from '../../measure/probes/user-probes.ts';
import { explainError, UsageError } from '../../util/errors.ts';
import { resolveRunRequest } from '../options/complete-request.ts';
import type { DuringOptions } from './options.ts';
import { orderOfFault, orderOfScenario } from './orders.ts';
import { definitionOfFunction } from './probes.ts';

const run = await resolveRunRequest({ limits: ['api outage 5s'] }, () => undefined, true);
const FAILOVER = { fault: 'power-off', target: 'vip-holder' } as const;
const functions = { socket: '', definitions: [defineFunctionProbe('orders', {})] };
const during = (options: DuringOptions, title?: string) =>
  orderOfFault(run, { options, functions, title, folder: '/shop' });

test('a fault gets a name, its own limits, and the limits of the lab', async () => {
  expect(await during({ ...FAILOVER, limits: ['service outage 1s'] })).toMatchObject({
    scenario: 'during-power-off-vip-holder',
    limits: ['api outage 5s', 'service outage 1s'],
  });
  expect((await during({ ...FAILOVER, name: '../Orders: survive' })).scenario).toBe('orders-survive');
});

test('the keys of a scenario file work too', async () => {
  const checks = ['dns-answered', { name: 'rows', command: './rows.sh', timeout: '30s' }] as const;
  expect(
    await during({ ...FAILOVER, for: '20s', timeout: '1m', limits: { 'orders outage': '10s' }, checks }),
  ).toMatchObject({
    limits: ['api outage 5s', 'orders outage 10s'],
    during: {
      leastMs: 20_000,
      timeoutMs: 60_000,
      checks: ['dns-answered'],
      commandChecks: [{ name: 'rows', command: './rows.sh', timeoutMs: 30_000, folder: '/shop' }],
    },
    test: { functions, hold: { awaitsLateOutage: false } },
  });
});

test('without a fault, the scenario is named after its test', async () => {
  expect(await during({}, 'An update loses no order')).toMatchObject({
    scenario: 'an-update-loses-no-order',
    during: { declared: undefined },
  });
});

const probe = async (name: unknown, call: unknown, options: unknown = {}): Promise<unknown> =>
  Promise.resolve(definitionOfFunction([name, call, options], ['api']));

test.each<[string, () => Promise<unknown>]>([
  ['did you mean power-off', () => during({ ...FAILOVER, fault: 'power-of' as never })],
  ['did you mean vip-holder', () => during({ ...FAILOVER, target: 'vip-holdr' })],
  ['master7', () => during({ ...FAILOVER, target: 'master7' })],
  ['target must be', () => during({ ...FAILOVER, target: [] })],
  ['parameter of power-off', () => during({ ...FAILOVER, params: { stays: true } as never })],
  ['unknown check', () => during({ ...FAILOVER, checks: ['vip-moved' as never] })],
  ['subject of the limit', () => during({ ...FAILOVER, limits: ['shop outage 1s'] })],
  ['timeoutMs must be', () => during({ ...FAILOVER, timeoutMs: 0 })],
  ['target is missing', () => during({ fault: 'drain' } as never)],
  ['fault is missing', () => during({ target: 'worker-1' } as never)],
  ['did you mean orders', () => during({ limits: ['order outage 1s'] })],
  ['command must be', () => during({ checks: [{ name: 'rows' } as never] })],
  ['did you mean timeout', () => during({ timout: '1s' } as never)],
  ['expected a name and a function', () => probe('orders', Promise.resolve())],
  ['lower-case letters', () => probe('my orders', Date.now)],
  ['with the name api already', () => probe('api', Date.now)],
  ['did you mean every', () => probe('orders', Date.now, { evry: '1s' })],
  ['from 20 to 60000', () => probe('orders', Date.now, { every: '1ms' })],
  ['did you mean power-off-vip-holder', () => orderOfScenario(run, 'power-of-vip-holder', { options: {} })],
  ['quick is a suite', () => orderOfScenario(run, 'quick', { options: {} })],
  ['durationMs must be', () => orderOfScenario(run, 'soak', { options: { for: '1h' } })],
])('bad input: %s', async (message, order) => {
  const thrown = await order().catch((error: unknown) => error);
  expect(thrown).toBeInstanceOf(UsageError);
  expect(explainError(thrown)).toContain(message);
});
