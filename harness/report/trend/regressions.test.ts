import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { goodRun } from '../../../test/fixtures/runs/good-run.ts';
import { reportOf, reportOfText } from '../../../test/fixtures/runs/record-of.ts';
import { checkRunForRegressions } from './last-time.ts';
import { type TrendRun, toTrendRun } from './measures.ts';
import { type AcceptedBaseline, baselineFromComparison, compareRunHistory } from './regressions.ts';
import type { Regression } from './summary.ts';

const GOOD = toTrendRun(reportOf(goodRun()).result);

function night(outageS: number, change: Partial<TrendRun['scenarios'][number]> = {}): TrendRun {
  const measures = { 'API outage': outageS * 1000 };
  return { ...GOOD, scenarios: GOOD.scenarios.map((one) => ({ ...one, measures, ...change })) };
}

const nights = (...outagesS: number[]): TrendRun[] => outagesS.map((seconds) => night(seconds));
const failing = (...failedChecks: string[]): TrendRun => night(3, { verdict: 'fail', failedChecks });

/** One character for each night: X if it is worse. */
function gate(all: readonly TrendRun[], baseline?: AcceptedBaseline): string {
  return all
    .map((one, index) =>
      checkRunForRegressions(one, all.slice(0, index).reverse(), baseline).regressions.length > 0 ? 'X' : '.',
    )
    .join('');
}

test('a longer outage is worse from the first night until it is gone', () => {
  expect(gate(nights(3, ...Array<number>(50).fill(28), 3.4))).toBe(`.${'X'.repeat(50)}.`);
});

test('small steps add up, in outages and in promises', () => {
  expect(gate(nights(3, 3.8, 4.6, 5.4, 6.2, 7))).toBe('....XX');
  expect(gate([4000, 4150, 4300].map((loss) => ({ ...GOOD, promisesMs: { loss } })))).toBe('..X');
});

test('a clearly better night becomes the reference, unless it failed', () => {
  expect(gate(nights(28, 3, 28))).toBe('..X');
  expect(gate([night(3), night(0, { verdict: 'fail' }), night(3)])).toBe('.X.');
});

test('luck behind a balancer does not turn later nights red', () => {
  expect(gate(nights(7.2, 3.6, 7.8))).toBe('...');
  const writes = (seconds: number): TrendRun =>
    night(11, { measures: { 'API outage': 11_000, 'API write outage': 1000 * seconds } });
  expect(gate([0, 9.2, 2.8, 20].map(writes))).toBe('...X');
});

test('a new failure stays worse, and so does a further failed check', () => {
  expect(gate([night(3), failing('a'), failing('a'), night(3)])).toBe('.XX.');
  expect(gate([failing('a'), failing('a'), failing('a', 'b'), night(3), failing('a')])).toBe('..X.X');
});

const violating = (...violations: string[]): TrendRun =>
  night(3, { verdict: 'fail', failedChecks: ['a'], violations });
const [OUTAGE, ENDLESS, DNS_TOO] = [
  violating('api'),
  violating('api', 'no recovery of api'),
  violating('api', 'dns'),
];

test('a new kind of violation in a check that failed before is worse, until it is accepted', () => {
  expect(gate([OUTAGE, ENDLESS, ENDLESS, DNS_TOO, OUTAGE])).toBe('.XXX.');
  expect(gate([ENDLESS, OUTAGE])).toBe('..');
  const baseline = baselineFromComparison(compareRunHistory([OUTAGE, ENDLESS]));
  expect(gate([DNS_TOO, ENDLESS, OUTAGE], baseline)).toBe('X..');
  expect(
    baselineFromComparison(compareRunHistory([night(3)], baseline), baseline).violations,
  ).toBeUndefined();
});

test('results or a baseline that list no violations accept any violation of their failed checks', () => {
  expect(gate([failing('a'), DNS_TOO, ENDLESS])).toBe('...');
  const { rules, failedChecks } = baselineFromComparison(compareRunHistory([OUTAGE]));
  expect(gate([OUTAGE, ENDLESS, failing('b')], { rules, failedChecks, timesMs: {} })).toBe('..X');
});

test('an upgrade that judges by other rules is no regression, and the comparison starts again', () => {
  const [before, after] = [{ ...night(3), rules: undefined }, night(20)];
  expect(gate([before, after, night(20), night(60)])).toBe('...X');
  expect(checkRunForRegressions(after, [before]).startsAgain).toEqual(
    expect.stringContaining('starts again with this run'),
  );
  const baseline = baselineFromComparison(compareRunHistory([before]));
  expect(gate([{ ...after, rules: undefined }], baseline)).toBe('X');
  expect(checkRunForRegressions(after, [], baseline).startsAgain).toEqual(
    expect.stringContaining('Renew it'),
  );
  const renewed = baselineFromComparison(compareRunHistory([before, after], baseline), baseline);
  expect(gate([after, night(60)], renewed)).toBe('.X');
});

test('reads are worse if they wait clearly longer than before, and than other clients', () => {
  const reads = (seconds: number): TrendRun =>
    night(3, {
      measures: { 'API outage': 3000, 'API write outage': 5000, 'API read outage': 1000 * seconds },
    });
  expect(gate([0, 5.8, 20].map(reads))).toBe('..X');
});

test.each([
  ['is inconclusive', night(3, { verdict: 'inconclusive' })],
  ['is missing', { ...GOOD, scenarios: [] }],
  ['did not measure the outage', night(3, { measures: {} })],
  ['hit a standby', night(0, { predicted: 'no outage' })],
])('a scenario that %s does not end a regression', (_, between) => {
  expect(gate([...nights(3, 28), between, night(28)])).toBe('.XXX');
});

test('the times of soak are not compared', () => {
  expect(gate([3, 28].map((seconds) => night(seconds, { name: 'soak' })))).toBe('..');
});

test('a baseline accepts its state and no more', () => {
  const baseline = baselineFromComparison(compareRunHistory(nights(3, 28)));
  expect(gate([...nights(3, 28, 60), failing('a')], baseline)).toBe('..XX');
  expect(
    gate([failing('a'), failing('a', 'b')], baselineFromComparison(compareRunHistory([failing('a')]))),
  ).toBe('.X');
});

test('accepting again ignores noise, and records a clear improvement', () => {
  const baseline = baselineFromComparison(compareRunHistory(nights(28)));
  const after = (seconds: number): AcceptedBaseline =>
    baselineFromComparison(compareRunHistory(nights(seconds), baseline), baseline);
  expect(after(30)).toEqual(baseline);
  expect(gate(nights(28), after(3))).toBe('X');
});

test('deleting all but the decisive runs changes no later comparison', async () => {
  const outages = fc.array(fc.integer({ min: 0, max: 12 }), { maxLength: 30, size: 'max' });
  await fc.assert(
    fc.property(outages, outages, (before, after) => {
      const [old, later] = [nights(...before), nights(...after)];
      const decisive = compareRunHistory(old)
        .times.filter(({ measure }) => measure)
        .flatMap((one) => one.decisive);
      const kept = old.filter((one) => decisive.includes(one));
      expect(gate([...kept, ...later]).slice(kept.length)).toBe(gate([...old, ...later]).slice(old.length));
    }),
    { numRuns: 30 },
  );
});

test.each([
  ['scenarios/power-off-vip-holder', 'recorded/v1.36.2-power-off-vip-holder'],
  ['scenarios/power-off-vip-holder', 'scenarios/power-off-master'],
  ['scenarios/kill-apiserver-on-vip-holder', 'scenarios/kill-apiserver'],
  ['scenarios/hang-apiserver-on-vip-holder', 'scenarios/hang-apiserver'],
])('the recorded runs %s and %s differ only by noise or by their target', (...names) => {
  const pair = names.map((name) => {
    const packed = readFileSync(new URL(`../../../test/fixtures/runs/${name}.jsonl.gz`, import.meta.url));
    const { scenarios } = toTrendRun(reportOfText(gunzipSync(packed).toString()).result);
    return { ...GOOD, scenarios: scenarios.map((one) => ({ ...one, name: 'same' })) };
  });
  expect([gate(pair), gate(pair.toReversed())]).toEqual(['..', '..']);
});

function regressionsOf(all: readonly TrendRun[]): readonly Regression[] {
  const named = all.map((one, day) => ({ ...one, id: `day-${day}`, commit: `commit-${day}` }));
  return checkRunForRegressions(named.at(-1) as TrendRun, named.slice(0, -1).reverse()).regressions;
}

test('one slowdown is one regression, however many measures show it', () => {
  const slowed = (seconds: number, change = {}): TrendRun =>
    night(0, {
      ...change,
      measures: { 'time down': 2000 * seconds, takeover: 1000 * seconds, 'API outage': 1000 * seconds },
    });
  expect(regressionsOf([slowed(3), slowed(9)])).toMatchObject([
    { kind: 'time', measure: 'API outage', referenceMs: 3000, latestMs: 9000, toleratedMs: 6000 },
  ]);
  expect(regressionsOf([slowed(3), slowed(9, { verdict: 'fail' })])).toMatchObject([
    { kind: 'failure', latestMs: 9000 },
  ]);
});

test.each([
  ['a longer outage', night(20)],
  ['a new failure', failing('outcome-as-expected')],
])('%s began with the first of the runs that have had it ever since', (_, bad) => {
  const [good, worse] = [
    { ...night(3), files: { a: '1', b: '1' } },
    { ...bad, files: { a: '2', b: '1' } },
  ];
  const all = [good, worse, good, worse, { ...worse, files: { a: '2', b: '2' } }];
  expect(regressionsOf(all)[0]?.began).toMatchObject({
    run: 'day-3',
    commit: 'commit-3',
    goodCommit: 'commit-2',
    changedFiles: { changed: ['a'] },
  });
});

test('the runs at the beginning of a regression outlive the deletion of old runs', () => {
  const all = nights(...new Array<number>(14).fill(3), 20, 20, 20);
  const { decisive = [] } = compareRunHistory(all).times.find(({ state }) => state === 'worse') ?? {};
  expect([13, 14, 15].map((day) => decisive.includes(all[day] as TrendRun))).toEqual([true, true, false]);
});
