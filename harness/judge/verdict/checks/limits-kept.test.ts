import { expect, test } from 'vitest';
import { changed, failed, isBetween } from '../../../../test/fixtures/runs/altered.ts';
import { recordOf } from '../../../../test/fixtures/runs/record-of.ts';
import type { ProbeDefinition } from '../../../record/events.ts';
import { parseLimit } from '../../promise/limits.ts';
import { injectedFaults, probeSeriesOf } from '../../timeline/scenario-view.ts';
import { limitsKept } from './limits-kept.ts';

const withLimits = (...limits: readonly string[]) =>
  recordOf(changed('scenario.started', (event) => ({ ...event, limits })));

test('limits are judged by the bounds of the longest outage', () => {
  const [longest] = probeSeriesOf(withLimits())
    .filter(({ definition }) => definition.capability === 'api')
    .flatMap(({ streaks }) => streaks)
    .toSorted((one, other) => other.lowerMs - one.lowerMs);
  const { lowerMs = 0, upperMs = 0 } = longest ?? {};
  expect(upperMs).toBeGreaterThan(lowerMs);
  const judge = (limitMs: number): unknown => limitsKept.judge(withLimits(`api outage ${limitMs}ms`));
  expect(judge(Math.floor(lowerMs) - 1)).toMatchObject({ verdict: 'fail', measured: { lowerMs, upperMs } });
  expect(judge(Math.ceil(lowerMs) + 1)).toMatchObject({ verdict: 'inconclusive' });
  expect(judge(Math.ceil(upperMs) + 1000)).toMatchObject({ verdict: 'pass' });
});

test.each([
  ['api availability 1%', 'pass', 'was available for'],
  ['api availability 100%', 'fail', 'the limit is 100.00 %'],
  ['checkout outage 5s', 'invalid', 'no probe measured checkout'],
])('the limit "%s" is judged %s', (limit, verdict, words) => {
  expect(limitsKept.judge(withLimits(limit))).toMatchObject({
    verdict,
    explanation: expect.stringContaining(words) as string,
  });
});

test.each([
  ['api outage 5s', 'fail'],
  ['api outage 8s', 'fail'],
  ['api outage 20s', 'pass'],
  ['api availability 80%', 'fail'],
])('if every other request fails for 14 s, "%s" is judged %s', (limit, verdict) => {
  const record = withLimits(limit);
  const samples =
    probeSeriesOf(record).find(({ definition }) => definition.name === 'api-vip-new')?.samples ?? [];
  const failing = samples.filter((sample, index) => isBetween(sample, 76_000, 90_000) && index % 2 === 0);
  const events = record.events.map((one) =>
    one.type === 'sample' && failing.includes(one) ? failed(one) : one,
  );
  expect(limitsKept.judge({ ...record, events }).verdict).toBe(verdict);
});

test('a series of a Service does not count if the fault hits its worker, unless there is no other', () => {
  const record = withLimits('shop outage 1s');
  const [target = ''] = injectedFaults(record).map(({ prepared }) => prepared.target);
  // The first series has the outage of the failover, and the second has none.
  const names = [
    'api-vip-new',
    probeSeriesOf(record).find(({ streaks }) => streaks.length === 0)?.definition.name,
  ];
  const verdictFrom = (...workers: readonly string[]): string => {
    const asService = (probe: ProbeDefinition): ProbeDefinition => {
      const from = workers[names.indexOf(probe.name)];
      return from === undefined ? probe : { ...probe, partOf: 'shop', from };
    };
    const events = record.events.map((one) =>
      one.type === 'probes.started' ? { ...one, probes: one.probes.map(asService) } : one,
    );
    return limitsKept.judge({ ...record, events }).verdict;
  };
  expect(verdictFrom('worker-1', 'worker-2')).toBe('fail');
  expect(verdictFrom(target, 'worker-2')).toBe('pass');
  expect(verdictFrom(target)).toBe('fail');
});

test('the worst of several limits determines the verdict', () => {
  const judged = limitsKept.judge(withLimits('api availability 1%', 'api outage 1ms'));
  expect(judged).toMatchObject({ verdict: 'fail', limit: 'api availability 1%; api outage 1ms' });
});

test.each(['api outage', 'api outage 5', 'api availability 101%', 'api availability 5s', ''])(
  '"%s" is rejected as an invalid limit',
  (text) => {
    expect(() => parseLimit(text)).toThrow(`invalid limit "${text}"`);
  },
);
