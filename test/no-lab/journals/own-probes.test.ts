// How the probes of a test decide its scenario, on journals of Redis with Sentinel. `orders` is a function that writes through Sentinel.
import { describe, expect, test } from 'vitest';
import { awaitedProbes } from '../../../harness/judge/verdict/awaited-probes.ts';
import { closestApplicationLogs } from '../../../harness/judge/result/application-logs.ts';
import { judgeScenario } from '../../../harness/judge/assembly/judge.ts';
import { injectedFaults, recordEndMs } from '../../../harness/judge/timeline/scenario-view.ts';
import type { JournalEvent, Sample, ScenarioRecord } from '../../../harness/record/events.ts';
import { summarizeScenario } from '../../../harness/run/handle/summary.ts';
import { failed } from './edits.ts';
import { journalRecord } from './stored.ts';

const recordOf = (name: string): ScenarioRecord => journalRecord(`applications/${name}`);
const summaryOf = (record: ScenarioRecord): string => summarizeScenario(judgeScenario(record));
const faultMsOf = (record: ScenarioRecord): number => injectedFaults(record)[0]?.beganMs ?? NaN;
const POWER_CUT = recordOf('power-cut');

/** Edits the samples of `orders` on an idle machine. The edit gets the seconds since the fault. */
function withOrders(
  limit: string,
  edit: (sample: Sample, sinceS: number) => JournalEvent | readonly JournalEvent[],
): ScenarioRecord {
  const faultMs = faultMsOf(POWER_CUT);
  const events = POWER_CUT.events.flatMap((event) => {
    if (event.type === 'machine') return { ...event, busyCores: 0.5 };
    return event.type === 'sample' && event.probe === 'orders'
      ? edit(event, (event.atMs - faultMs) / 1000)
      : event;
  });
  return { ...POWER_CUT, started: { ...POWER_CUT.started, limits: [`orders ${limit}`] }, events };
}

const good = ({ type, atMs, probe }: Sample): Sample => ({
  type,
  atMs,
  probe,
  ok: true,
  durationMs: 1,
  lateMs: 0,
});

// The last figure is from the log of a loop that wrote through the same client, and that holdfast did not know.
test.each([
  ['drain', 'pass', '8.3–8.5 s', 8_400],
  ['power-cut', 'pass', '7.9–8.1 s', 8_040],
  ['partition', 'fail', '23.4–23.6 s', 23_570],
])(
  "%s: the result has the test's title, the client's outage and Sentinel's log, and no advice on the lab",
  (name, verdict, length, loggedMs) => {
    const result = judgeScenario(recordOf(name));
    const title = `orders survive a ${name.replace('-', ' ')} of the primary`;
    expect(result).toMatchObject({ verdict, title, about: 'application', findings: [] });
    expect(summarizeScenario(result)).toContain(`orders: down for ${length} (`);
    const { lowerMs = NaN, upperMs = NaN } = result.outages.find(({ probe }) => probe === 'orders') ?? {};
    expect(loggedMs).toSatisfy((ms: number) => lowerMs <= ms && ms <= upperMs);
    expect(closestApplicationLogs(result, 20).map(({ container }) => container)).toContain('sentinel');
  },
);

describe('a stalled test process', () => {
  const stalled = (seconds: number) => (sample: Sample, sinceS: number) =>
    sinceS > 5 && sinceS < 5 + seconds ? [] : good(sample);
  const discarded = (sample: Sample, sinceS: number): JournalEvent =>
    sinceS > 5 && sinceS < 5.4 ? { ...sample, type: 'sample.discarded' } : good(sample);

  test.each([
    ['3 s', 'outage 20s', stalled(3), 'pass'],
    ['21 s', 'outage 20s', stalled(21), 'inconclusive'],
    ['3 s', 'outage 0s', stalled(3), 'inconclusive'],
    ['3 s', 'availability 99.9%', stalled(3), 'inconclusive'],
    ['0.4 s', 'outage 0s', stalled(0.4), 'inconclusive'],
    ['0.4 s', 'outage 1s', stalled(0.4), 'pass'],
    ['0.4 s in which calls failed', 'outage 0s', discarded, 'inconclusive'],
  ])('for %s, with the limit %s', (_, limit, edit, verdict) => {
    const result = judgeScenario(withOrders(limit, edit));
    expect(result.verdict).toBe(verdict);
    expect(/test process was blocked|orders lacks the outcome/.test(summarizeScenario(result))).toBe(
      verdict !== 'pass',
    );
  });
});

test('one failed call breaks a limit of 0s', () => {
  const once = withOrders('outage 0s', (one, sinceS) =>
    Math.floor(10 * sinceS) === 50 ? failed(one, 'reset') : good(one),
  );
  expect(judgeScenario(once).violations).toMatchObject([{ probe: 'orders' }]);
});

test('a probe that fails before the fault makes the scenario invalid, with its error', () => {
  expect(summaryOf(recordOf('probe-never-worked'))).toMatch(
    /: invalid, clean\n.*Your probe write failed .* before the fault: .*127/,
  );
  expect(summaryOf(recordOf('function-never-worked'))).toMatch(
    /: invalid, clean\n.*your probe wrong failed .* before the fault: ERR wrong number of arguments[^\n]*$/,
  );
  const early = withOrders('outage 1s', (one, sinceS) =>
    sinceS > -2 && sinceS < -1.5 ? failed(one, 'reset') : one,
  );
  expect(judgeScenario(early).verdict).toBe('invalid');
});

test('a probe that broke before the fault is not blamed on the fault when it never returns', () => {
  const brokenFrom = (fromS: number): ScenarioRecord => {
    const record = withOrders('outage 1s', (one, sinceS) => (sinceS > fromS ? failed(one, 'reset') : one));
    const last = { type: 'sample', probe: 'orders', ok: false, durationMs: 1, lateMs: 0 } as const;
    const later = Array.from({ length: 1_500 }, (_, index) => ({
      ...last,
      atMs: recordEndMs(record) + 100 * index,
    }));
    return { ...record, started: { ...record.started, limits: [] }, events: [...record.events, ...later] };
  };
  expect([-2, 2].map((fromS) => judgeScenario(brokenFrom(fromS)).verdict)).toEqual(['invalid', 'fail']);
});

test('an aborted test is invalid, even if it has broken a limit', () => {
  expect(summaryOf(recordOf('ctrl-c'))).toMatch(
    /: invalid, unknown\n {2}invalid: The test was aborted: [^\n]*$/,
  );
  const broken = withOrders('outage 1s', (one) => one);
  expect(judgeScenario(broken).verdict).toBe('fail');
  const aborted = { type: 'test.aborted', atMs: recordEndMs(broken), reason: 'Test timed out' } as const;
  const result = judgeScenario({ ...broken, events: [...broken.events, aborted] });
  expect([result.verdict, result.violations, result.aborted]).toEqual([
    'invalid',
    undefined,
    'Test timed out',
  ]);
});

test.each([
  ['The fault was healed while the outage lasted', () => recordOf('healed-too-early')],
  ['The samples are too far apart', () => withOrders('outage 8s', (one) => one)],
])('an inconclusive summary says why: %s', (why, record) => {
  expect(summaryOf(record())).toMatch(new RegExp(`: inconclusive, clean\n[^]*the limit is [^\n]*${why}`));
});

describe('the fault of a test', () => {
  /** Returns the first whole second after the fault at which it may be healed. */
  function healedAfterS(
    record: ScenarioRecord,
    unharmedS: number,
  ): readonly [number, readonly string[]] | undefined {
    const faultMs = faultMsOf(record);
    const watch = { leastUntilMs: faultMs, unharmedUntilMs: faultMs + 1000 * unharmedS };
    const own = record.events.filter((one) => one.type !== 'sample' || one.probe === 'orders');
    for (let seconds = 1; seconds < 60; seconds += 1) {
      const events = own.filter(
        (one) => one.atMs + (one.type === 'sample' ? one.durationMs : 0) < faultMs + 1000 * seconds,
      );
      const { undecided, broken } = awaitedProbes({ ...record, events, finished: undefined }, watch);
      if (undecided.length === 0) return [seconds, broken];
    }
    return undefined;
  }

  test('lasts until the probe has worked for 8 s', () => {
    expect(healedAfterS(POWER_CUT, 50)).toEqual([17, []]);
  });

  test('waits for an outage that begins after 7 s, and ends soon after its limit', () => {
    expect(healedAfterS(recordOf('late-outage'), 20)).toEqual([30, ['orders']]);
  });

  test('lasts for the whole wait if the probe never fails, or only once', () => {
    const stray = (one: Sample, sinceS: number): Sample =>
      Math.floor(10 * sinceS) === 10 ? failed(one, 'reset') : good(one);
    for (const edit of [good, stray])
      expect(healedAfterS(withOrders('outage 5s', edit), 20)).toEqual([23, []]);
  });

  test('does not take a stalled probe for one that has recovered', () => {
    expect(
      healedAfterS(
        withOrders('outage 20s', (one, sinceS) => (sinceS > 10 ? [] : one)),
        0,
      ),
    ).toBeUndefined();
  });
});
