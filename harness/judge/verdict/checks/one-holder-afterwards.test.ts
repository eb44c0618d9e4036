import { expect, test } from 'vitest';
import { goodRun } from '../../../../test/fixtures/runs/good-run.ts';
import { recordOf } from '../../../../test/fixtures/runs/record-of.ts';
import type { JournalEvent } from '../../../record/events.ts';
import { oneHolderAfterwards } from './one-holder-afterwards.ts';

test('the capture of the next scenario, which has no adverts yet, does not contradict the holder', () => {
  const events = goodRun().flatMap((event): JournalEvent[] =>
    event.type === 'scenario.finished'
      ? [
          { type: 'capture', atMs: event.atMs, state: 'started' },
          { ...event, atMs: event.atMs + 10_000 },
        ]
      : [event],
  );
  expect(oneHolderAfterwards.judge(recordOf(events)).verdict).toBe('pass');
});

test("adverts that the observer cannot capture, as with unicast_peer, are suspect only in holdfast's own design", () => {
  const record = recordOf(goodRun().filter(({ type }) => type !== 'vrrp.advert'));
  const topology = { ...record.run.topology, userFiles: { folder: '/', hosts: {}, kubeadm: [] } };
  expect(oneHolderAfterwards.judge(record).verdict).toBe('inconclusive');
  expect(oneHolderAfterwards.judge({ ...record, run: { ...record.run, topology } }).verdict).toBe('pass');
});

test('adverts that end before the scenario does are suspect, unless the holder sends them only to its peers', () => {
  const adverts = goodRun().filter(({ type }) => type === 'vrrp.advert');
  const verdictWith = (unicastPeers: readonly string[]): string => {
    const events = goodRun()
      .filter(({ type, atMs }) => type !== 'vrrp.advert' || atMs === adverts[0]?.atMs)
      .map((event) =>
        event.type === 'vrrp.configured'
          ? { ...event, instances: event.instances.map((one) => ({ ...one, unicastPeers })) }
          : event,
      );
    return oneHolderAfterwards.judge(recordOf(events)).verdict;
  };
  expect([verdictWith([]), verdictWith(['10.10.102.92'])]).toEqual(['inconclusive', 'pass']);
});
