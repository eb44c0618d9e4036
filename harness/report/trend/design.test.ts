import { expect, test } from 'vitest';
import { changed } from '../../../test/fixtures/runs/altered.ts';
import { FOUND } from '../../../test/fixtures/runs/found-topology.ts';
import { reportOf } from '../../../test/fixtures/runs/record-of.ts';
import type { VrrpInstance } from '../../domain/vrrp.ts';
import { checkRunForRegressions } from './last-time.ts';
import { type TrendRun, toTrendRun } from './measures.ts';
import { computeTrend } from './trend.ts';

function nightWith(change: Partial<VrrpInstance>): TrendRun {
  const events = changed('vrrp.configured', (event) => ({
    ...event,
    instances: event.instances.map((instance) => ({ ...instance, ...change })),
  })).map((event) =>
    event.type === 'run.started' ? { ...event, topology: { ...event.topology, cluster: FOUND } } : event,
  );
  return toTrendRun(reportOf(events).result);
}

const promisesLess = (before: TrendRun, now: TrendRun): string | undefined =>
  checkRunForRegressions(now, [before]).regressions.find(({ kind }) => kind === 'design')?.text;

const [usual, slow] = [nightWith({}), nightWith({ advertIntervalS: 5 })];
const SLOWER =
  /^The design promises less than before: 3\.9 s, now 15\.9 s, because advert_int went from 1 to 5 /;

test('a slower failover is noticed in the second run, with its setting', () => {
  expect(promisesLess(usual, slow)).toMatch(SLOWER);
  const nights = [usual, { ...slow, startedAt: '2030-01-01T00:00:00.000Z' }];
  expect(computeTrend(nights, { last: 30, newest: 1 })?.worseDesign).toMatch(SLOWER);
});

test('so is a loss that is no longer survived, although no scenario tried it', () => {
  expect(promisesLess(usual, nightWith({ trackScripts: [] }))).toMatch(
    /7\.9 s, now no API until the repair, because .* is gone.* \(the loss of an apiserver\)/,
  );
});

test('the same design, or a better one, is not worse', () => {
  expect([promisesLess(usual, usual), promisesLess(slow, usual)]).toEqual([undefined, undefined]);
});
