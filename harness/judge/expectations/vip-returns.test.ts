// Of a real upgrade, in which the VIP returned to the first node while kubeadm was still at work there.
import { expect, test } from 'vitest';
import { recorded } from '../../../fixtures/runs/recorded/read.ts';
import { seriesOf } from '../scenario-view.ts';
import { compareSeries } from './comparison.ts';
import { faultSpans } from './fault-spans.ts';

const [record] = recorded('v1.33.4-upgrade-control-plane').scenarios;

test.each([
  ['2 s when the VIP returns', 0, 2_000, 'pass'],
  ['longer than a failover when the VIP returns', 0, 15_000, 'fail'],
  ['2 s at another time of the step', -10_000, 2_000, 'fail'],
])('writes that fail for %s', (_, afterMs, lengthMs, verdict) => {
  const spans = record && faultSpans(record);
  const span =
    spans && !('unknown' in spans) ? spans.find(({ vipReturnsMs }) => vipReturnsMs?.length) : undefined;
  const series = record && seriesOf(record).find(({ definition }) => definition.name === 'api-write');
  const prediction = span?.predictions.find(({ capability }) => capability === 'api-write');
  if (!span || !series || !prediction) throw new Error('the VIP did not return');
  const fromMs = (span.vipReturnsMs?.[0] ?? NaN) + afterMs;
  const samples = series.samples.map((sample) => ({
    ...sample,
    ok: sample.atMs < fromMs || sample.atMs >= fromMs + lengthMs,
  }));
  expect(compareSeries({ ...series, samples }, prediction, { ...span, starved: [] }).verdict).toBe(verdict);
});
