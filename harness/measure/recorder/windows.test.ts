import { expect, test } from 'vitest';
import { sampleAt } from '../../../test/fixtures/runs/sample-at.ts';
import type { JournalEvent } from '../../record/events.ts';
import { ScenarioWindows } from './windows.ts';

interface Recording {
  readonly windows: ScenarioWindows;
  readonly journal: JournalEvent[];
}

function measuring(...events: readonly JournalEvent[]): Recording {
  const journal: JournalEvent[] = [];
  const windows = new ScenarioWindows({ append: (event) => void journal.push(event) });
  for (const event of events) windows.append(event);
  return { windows, journal };
}

const vipAddress = (
  atMs: number,
  host: string,
  present: boolean,
  source: 'snapshot' | 'event',
): JournalEvent => ({
  type: 'vip.address',
  atMs,
  host,
  present,
  source,
});
const started = (atMs: number): JournalEvent => ({ type: 'probes.started', atMs, probes: [] });

test('a window starts with the current cluster state and contains only later samples', () => {
  const { windows, journal } = measuring(
    vipAddress(10, 'master1', true, 'snapshot'),
    vipAddress(10, 'master2', false, 'snapshot'),
    sampleAt(20),
    vipAddress(30, 'master1', false, 'event'),
    vipAddress(31, 'master2', true, 'event'),
    sampleAt(100),
  );
  expect(journal).toEqual([]);
  windows.open(50);
  expect(journal).toEqual([
    vipAddress(50, 'master1', false, 'snapshot'),
    vipAddress(50, 'master2', true, 'snapshot'),
    sampleAt(100),
  ]);
});

test('samples that start after the end of a window belong to the next one', () => {
  const { windows, journal } = measuring(started(1), sampleAt(5));
  windows.open(2);
  windows.end(20);
  windows.append(sampleAt(21));
  windows.append(sampleAt(19));
  windows.close(30);
  const stopped = { type: 'probes.stopped', atMs: 20, ordered: true, reason: 'the scenario has ended' };
  expect(journal).toEqual([started(2), sampleAt(5), sampleAt(19), stopped]);
  windows.append(sampleAt(25));
  journal.length = 0;
  windows.open(20);
  expect(journal).toEqual([started(20), sampleAt(21), sampleAt(25)]);
});

test('every window says what is not measured, but not what happened in an earlier one', () => {
  const limit = { type: 'note', atMs: 3, text: 'no etcd probe for node1' } as const;
  const moment = { type: 'note', atMs: 10, text: 'master1: address monitor ended' } as const;
  const { windows, journal } = measuring(limit);
  windows.open(2);
  windows.append(moment);
  windows.close(20);
  windows.open(30);
  expect(journal).toEqual([limit, moment, { ...limit, atMs: 30 }]);
});

test('the capture of a window ends with the window, even if it reports this later', () => {
  const capture = { type: 'capture', atMs: 1, state: 'started' } as const;
  const { windows, journal } = measuring(capture);
  windows.open(2);
  windows.end(20);
  windows.append({ ...capture, atMs: 23, state: 'stopped', dropped: 0 });
  expect(journal.at(-1)).toEqual({ ...capture, atMs: 20, state: 'stopped', dropped: 0 });
});

test('a report about the noise of a window belongs to it, the next one does not', () => {
  const noise = {
    type: 'noise' as const,
    from: 'node1',
    ...{
      latenessMsP99: 1,
      latenessMsMax: 1,
      eventLoopStallMsMax: 1,
      lost: 0,
      proberCpuShare: 0,
      stealShare: 0,
    },
  };
  const { windows, journal } = measuring();
  windows.open(0);
  windows.end(2000);
  windows.append({ ...noise, atMs: 2001, windowMs: 2000 });
  expect(journal.at(-1)).toEqual({ ...noise, atMs: 2000, windowMs: 2000 });
  windows.append({ ...noise, atMs: 2600, windowMs: 600 });
  expect(journal).toHaveLength(1);
});

test('deleted pods are not repeated at the start of a window', () => {
  const pod = { type: 'pod', pod: 'a/b', phase: 'Running', ready: true } as const;
  const { windows, journal } = measuring({ ...pod, atMs: 1 }, { ...pod, atMs: 2, deleted: 'gone' });
  windows.open(3);
  expect(journal).toEqual([]);
});

test('quietSinceMs restarts after failed samples and VIP moves', () => {
  const { windows } = measuring(vipAddress(10, 'master1', true, 'snapshot'), sampleAt(20));
  expect(windows.quietSinceMs).toBe(-Infinity);
  windows.append(sampleAt(30, false));
  windows.append(sampleAt(40));
  expect(windows.quietSinceMs).toBeGreaterThan(30);
  windows.append(vipAddress(50, 'master1', false, 'event'));
  expect(windows.quietSinceMs).toBeGreaterThan(50);
});

test('the measurement ends with the probes on the observer, not with those on a node', () => {
  const { windows } = measuring({
    type: 'probes.stopped',
    atMs: 5,
    from: 'node1',
    ordered: false,
    reason: 'lost',
  });
  expect(windows.hasEnded).toBe(false);
  windows.append({ type: 'probes.stopped', atMs: 6, ordered: false, reason: 'lost' });
  expect(windows.hasEnded).toBe(true);
});

test('failed samples reach the journal, and delay the next scenario', () => {
  const { windows, journal } = measuring(sampleAt(5, false));
  windows.open(2);
  windows.append(sampleAt(10, false));
  windows.append(sampleAt(15));
  expect(journal).toEqual([sampleAt(5, false), sampleAt(10, false), sampleAt(15)]);
  expect(windows.quietSinceMs).toBe(11);
});

test('two probers on one worker are both announced, until one of them stops', () => {
  const on = (name: string) =>
    ({ type: 'probes.started', atMs: 1, probes: [{ name, from: 'w1' }] }) as unknown as JournalEvent;
  const { windows, journal } = measuring(on('api-from-w1'), on('service-from-w1'));
  const announced = () =>
    journal.splice(0).flatMap((one) => (one.type === 'probes.started' ? one.probes[0]?.name : []));
  windows.open(10);
  expect(announced()).toEqual(['api-from-w1', 'service-from-w1']);
  windows.append({
    type: 'probes.stopped',
    atMs: 11,
    from: 'w1',
    probe: 'api-from-w1',
    ordered: false,
    reason: 'lost',
  });
  windows.close(20);
  windows.open(30);
  expect(announced()).toEqual(['service-from-w1']);
});
