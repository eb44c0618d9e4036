// The VIP according to addresses, ARP entries and adverts, also when one of these is missing or contradicts the others.
import { describe, expect, test } from 'vitest';
import { goodRun, HOLDER, MOMENTS, SUCCESSOR } from '../../../test/fixtures/runs/good-run.ts';
import { recordOf } from '../../../test/fixtures/runs/record-of.ts';
import type { JournalEvent } from '../../record/events.ts';
import { totalSpanMs } from '../timeline/span.ts';
import { arpTimelineOf } from '../timeline/vip-view.ts';
import { oneHolderAfterwards } from './checks/one-holder-afterwards.ts';
import { advertTimelineOf, vipResult } from './vip-results.ts';

describe('the VIP of the good run', () => {
  const record = recordOf(goodRun());

  test("has a stale ARP entry from the injection until the successor's gratuitous ARP", () => {
    const updatedMs = MOMENTS.takenOverMs + 2;
    const { staleMs = NaN, stretches = [] } = arpTimelineOf(record) ?? {};
    // The watch on the holder was lost shortly before the latest possible injection time.
    expect(staleMs).toBe(updatedMs - (MOMENTS.faultToMs - 12));
    const unsureMs = totalSpanMs(stretches.filter(({ state }) => state === 'unsure'));
    expect(staleMs + unsureMs).toBe(updatedMs - MOMENTS.faultFromMs);
    expect(vipResult(record).staleArpMs).toBe(staleMs);
  });

  test('misleads clients only between the takeover and the gratuitous ARP', () => {
    expect(arpTimelineOf(record)?.misledMs).toBe(2);
  });

  test('is advertised by the holder and its successor, but never by both at once', () => {
    expect(advertTimelineOf(record)).toMatchObject({ dual: [] });
    expect(Object.keys(vipResult(record).adverts ?? {})).toEqual([HOLDER, SUCCESSOR]);
    const adverts = goodRun().filter(({ type }) => type === 'vrrp.advert');
    const counted = Object.values(vipResult(record).adverts ?? {}).reduce((sum, number) => sum + number, 0);
    expect(counted).toBe(adverts.length);
  });
});

test('the result lacks fields for data that was not recorded', () => {
  const types: readonly JournalEvent['type'][] = ['arp.entry', 'capture', 'vrrp.advert'];
  const result = vipResult(recordOf(goodRun().filter(({ type }) => !types.includes(type))));
  expect(result).not.toHaveProperty('staleArpMs');
  expect(result).not.toHaveProperty('adverts');
  expect(result.moves).toHaveLength(2);
});

test('one-holder-afterwards needs no packet capture', () => {
  const events = goodRun().filter(({ type }) => type !== 'vrrp.advert' && type !== 'capture');
  expect(oneHolderAfterwards.judge(recordOf(events))).toMatchObject({ verdict: 'pass' });
});
