import { describe, expect, test } from 'vitest';
import { changed, failed, isBetween, succeeded } from '../../../test/fixtures/runs/altered.ts';
import { FOUND } from '../../../test/fixtures/runs/found-topology.ts';
import { goodRun, HOLDER, MOMENTS, THIRD } from '../../../test/fixtures/runs/good-run.ts';
import { recordOf } from '../../../test/fixtures/runs/record-of.ts';
import { recorded } from '../../../test/fixtures/runs/recorded/read.ts';
import type { FaultEffect, JournalEvent, ScenarioRecord } from '../../record/events.ts';
import type { ScenarioPhase } from './expectations/predictions.ts';
import { judgeScenario } from '../assembly/judge.ts';
import { type JudgedPromise, judgedPromises } from './judged.ts';

const API = 'api-vip-new';
const { faultToMs: FAULT_MS } = MOMENTS;
/** The host is back, and does not take the VIP yet. */
const QUIET_MS = 78_000;

type Time = readonly [fromMs: number, toMs: number];

/** The API fails at these times, and at no others. */
function downAt(times: readonly Time[], events: readonly JournalEvent[] = goodRun()): JournalEvent[] {
  return events.map((event) => {
    if (event.type !== 'sample' || event.probe !== API) return event;
    return times.some((time) => isBetween(event, ...time)) ? failed(event) : succeeded(event);
  });
}

function withEffect(effect: FaultEffect): JournalEvent[] {
  return changed('fault.prepared', (event) => ({ ...event, effect }));
}

function promiseIn(
  events: readonly JournalEvent[] | ScenarioRecord,
  kind: ScenarioPhase['kind'],
  probe = API,
): JudgedPromise {
  const record = 'started' in events ? events : recordOf(events);
  const found = judgedPromises(record).find(
    ({ part }) => part.definition.name === probe && part.phase.kind === kind,
  );
  if (!found) throw new Error(`no promise for ${probe}`);
  return found;
}

/** Every `nth` request. */
function scattered(fromMs: number, toMs: number, nth: number): Time[] {
  return Array.from({ length: (toMs - fromMs) / (100 * nth) }, (_, index) => {
    const atMs = fromMs + 100 * nth * index;
    return [atMs, atMs + 100];
  });
}

describe('under a fault, clients', () => {
  test.each<[string, string, readonly Time[]]>([
    ['recover in time', 'pass', [[FAULT_MS, FAULT_MS + 3_800]]],
    ['recover too late', 'fail', [[FAULT_MS, FAULT_MS + 4_400]]],
    [
      'lose a request just after the limit',
      'pass',
      [
        [FAULT_MS, FAULT_MS + 3_500],
        [FAULT_MS + 4_000, FAULT_MS + 4_300],
      ],
    ],
    [
      'fail again',
      'fail',
      [
        [FAULT_MS, FAULT_MS + 3_500],
        [70_000, 71_500],
      ],
    ],
    [
      'lose every third request afterwards',
      'fail',
      [[FAULT_MS, FAULT_MS + 3_500], ...scattered(69_000, 73_800, 3)],
    ],
  ])('%s: %s', (_, verdict, times) => {
    expect(promiseIn(downAt(times), 'fault').verdict).toBe(verdict);
  });

  test('prove nothing if it is healed before their limit, while they still wait', () => {
    const early = changed('fault.healed', (event) => ({ ...event, fromMs: FAULT_MS + 2_000 }));
    expect(promiseIn(early, 'fault')).toMatchObject({
      verdict: 'inconclusive',
      text: expect.stringContaining('was still down 2.0 s after the fault, when it was healed') as string,
    });
  });

  test('are not its victims if they were down before', () => {
    expect(promiseIn(downAt([[FAULT_MS - 2_500, 73_000]]), 'fault')).toMatchObject({
      verdict: 'invalid',
      text: expect.stringMatching(/was already down 2\.4 s before the fault/) as string,
    });
  });

  test('get no answer from a host without power', () => {
    const probe = `apiserver-${HOLDER}`;
    const alive = changed('sample', (sample) => (sample.probe === probe ? succeeded(sample) : sample));
    expect([goodRun(), alive].map((events) => promiseIn(events, 'fault', probe).verdict)).toEqual([
      'pass',
      'fail',
    ]);
  });
});

describe('after the healing', () => {
  test.each<[string, string, readonly Time[]]>([
    ['a short outage', 'pass', [[QUIET_MS, QUIET_MS + 600]]],
    ['a long one', 'fail', [[QUIET_MS, QUIET_MS + 2_000]]],
    ['one request in a hundred', 'pass', scattered(QUIET_MS, 88_000, 100)],
    ['one in four', 'fail', scattered(QUIET_MS, 88_000, 4)],
  ])('%s: %s', (_, verdict, times) => {
    expect(promiseIn(downAt(times), 'return').verdict).toBe(verdict);
  });

  test('an apiserver that does not come back fails', () => {
    const probe = `apiserver-${HOLDER}`;
    const events = goodRun().map((event) => {
      if (event.type === 'steady' && event.when === 'after') return { ...event, atMs: 85_000 };
      return event.type === 'sample' && event.probe === probe && event.atMs > FAULT_MS
        ? failed(event)
        : event;
    });
    expect(promiseIn(events, 'return', probe).verdict).toBe('fail');
  });
});

describe('an impaired host is at worst a lost one', () => {
  const impaired = (host: string): JournalEvent[] => withEffect({ impaired: [{ host, by: 'it is slow' }] });

  test.each<[string, string, string, Time]>([
    ['the holder may cost a failover, at any time', 'pass', HOLDER, [68_000, 72_000]],
    ['but no more', 'fail', HOLDER, [FAULT_MS, 73_500]],
    ['a standby may cost nothing', 'fail', THIRD, [68_000, 72_000]],
  ])('%s: %s', (_, verdict, host, time) => {
    expect(promiseIn(downAt([time], impaired(host)), 'fault').verdict).toBe(verdict);
  });
});

describe('behind a balancer whose timers are unknown', () => {
  const behindBalancer = (downMs: number, faultMs: number): ScenarioRecord => {
    const later = goodRun().map((event) =>
      event.type === 'fault.healed'
        ? { ...event, fromMs: FAULT_MS + faultMs, atMs: FAULT_MS + faultMs }
        : event,
    );
    const samples = Array.from({ length: faultMs / 100 + 50 }, (_, index) => {
      const atMs = FAULT_MS + 100 * index;
      return {
        type: 'sample',
        probe: API,
        atMs,
        ok: 100 * index >= downMs,
        durationMs: 5,
        lateMs: 0,
      } as const;
    });
    const record = recordOf(later);
    const others = record.events.filter(
      (one) => one.type !== 'sample' || one.probe !== API || one.atMs < FAULT_MS,
    );
    const topology = { ...record.run.topology, cluster: { ...FOUND, vip: { by: 'other' } } } as const;
    return { ...record, run: { ...record.run, topology }, events: [...others, ...samples] };
  };

  test.each([
    [44_000, 50_000, 'pass'],
    [44_000, 15_000, 'inconclusive'],
    [104_000, 104_000, 'fail'],
  ])('%i ms without API in a fault of %i ms: %s', (downMs, faultMs, verdict) => {
    expect(promiseIn(behindBalancer(downMs, faultMs), 'fault').verdict).toBe(verdict);
  });

  test('the generous limit ends with a fault that clients did not notice', () => {
    const record = behindBalancer(0, 30_000);
    const isDown = (event: JournalEvent): boolean => isBetween(event, FAULT_MS + 30_500, FAULT_MS + 34_000);
    const events = record.events.map((one) =>
      one.type === 'sample' && one.probe === API && isDown(one) ? failed(one) : one,
    );
    expect(promiseIn({ ...record, events }, 'return').verdict).toBe('fail');
  });

  test('the result names the limit that would judge the speed', () => {
    expect(judgeScenario(behindBalancer(44_000, 50_000)).notJudged).toContainEqual(
      expect.objectContaining({ what: 'speed of the failover', limit: 'api outage 10s' }),
    );
  });
});

// In this real upgrade, the VIP returned to the first node 68 s after the drain, while kubeadm was still at work there.
test.each([
  ['4 s when the VIP returns', 66_000, 4_000, 'pass'],
  ['longer than a failover', 66_000, 15_000, 'fail'],
])('in a step of maintenance, writes that fail for %s', (_, afterMs, lengthMs, verdict) => {
  const [record] = recorded('v1.33.4-upgrade-control-plane').scenarios;
  if (!record) throw new Error('no scenario');
  const fromMs = (record.events.find((event) => event.type === 'fault.injected')?.fromMs ?? NaN) + afterMs;
  const events = record.events.flatMap((event): JournalEvent[] => {
    if (event.type !== 'sample') return event.type === 'machine' ? [] : [event];
    return [isBetween(event, fromMs, fromMs + lengthMs) ? failed(event) : succeeded(event)];
  });
  const step = judgedPromises({ ...record, events }).find(
    ({ part }) => part.definition.name === 'api-write' && part.phase.fault?.prepared.changes,
  );
  expect(step?.verdict).toBe(verdict);
});
