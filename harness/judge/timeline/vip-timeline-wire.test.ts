import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type { PacketCaptureEvent, VrrpAdvert } from '../../record/events.ts';
import { totalSpanMs } from './span.ts';
import { buildAdvertTimeline, type AdvertTimeline } from './vip-timeline-wire.ts';

const END_MS = 20_000;
const CAPTURED = [capture(0, 'started'), capture(END_MS, 'stopped')];

describe('the VRRP advertisers', () => {
  test('have the number and the period of their adverts', () => {
    const seen = timeline(
      ...CAPTURED,
      ...every(1000, 1_500, 4_500, 'one'),
      ...every(1000, 8_100, 19_100, 'two'),
    );
    expect(seen.advertisers).toMatchObject([
      { sender: 'one', adverts: 4, lastMs: 4_500, reigns: [{ fromMs: 1_500, toMs: 4_500 }] },
      { sender: 'two', adverts: 12, lastMs: 19_100, reigns: [{ fromMs: 8_100, toMs: 19_100 }] },
    ]);
    expect(seen.dual).toEqual([]);
  });

  test('overlap while two masters send adverts', () => {
    const seen = timeline(
      ...CAPTURED,
      ...every(1000, 1_500, 12_500, 'one'),
      ...every(1000, 8_100, 19_100, 'two'),
    );
    expect(seen.dual).toEqual([
      { fromMs: 8_100, toMs: 12_500, virtualRouterId: 51, senders: ['one', 'two'] },
    ]);
  });

  test('do not overlap if one sends priority 0 before the other starts', () => {
    const lastAdvert = { ...advert(4_600, 'one'), priority: 0 };
    const seen = timeline(...CAPTURED, ...every(1000, 1_500, 4_500, 'one'), lastAdvert, advert(5_200, 'two'));
    expect(seen.dual).toEqual([]);
    expect(seen.advertisers[0]).toMatchObject({ adverts: 5, reigns: [{ fromMs: 1_500, toMs: 4_600 }] });
  });

  test('start a new period after a silence of more than three intervals', () => {
    const seen = timeline(...CAPTURED, advert(1_000, 'one'), advert(4_000, 'one'), advert(7_001, 'one'));
    expect(seen.advertisers[0]?.reigns).toEqual([
      { fromMs: 1_000, toMs: 4_000 },
      { fromMs: 7_001, toMs: 7_001 },
    ]);
  });

  test('do not overlap if they belong to different virtual routers', () => {
    const other = every(1000, 1_200, 4_200, 'two').map((one) => ({ ...one, virtualRouterId: 52 }));
    expect(timeline(...CAPTURED, ...every(1000, 1_500, 4_500, 'one'), ...other).dual).toEqual([]);
  });

  test('are identified by their address if the host is unknown', () => {
    const { host, ...withoutHost } = advert(1_000, 'one');
    expect(timeline(...CAPTURED, { ...withoutHost, ...(host && { host }) }).advertisers[0]?.sender).toBe(
      'one',
    );
    expect(timeline(...CAPTURED, withoutHost).advertisers[0]?.sender).toBe('10.10.102.9');
  });

  test('have a gap while no packets were captured', () => {
    const interrupted = [capture(0, 'started'), capture(3_000, 'stopped'), capture(4_000, 'started')];
    const seen = timeline(
      ...interrupted,
      capture(END_MS, 'stopped'),
      advert(2_500, 'one'),
      advert(4_500, 'one'),
      advert(3_800, 'two'),
    );
    expect(seen.captured).toEqual([
      { fromMs: 0, toMs: 3_000 },
      { fromMs: 4_000, toMs: END_MS },
    ]);
    expect(seen.advertisers[0]?.reigns).toHaveLength(2);
    expect(seen.dual).toEqual([]);
  });

  test('are undefined without a capture', () => {
    expect(buildAdvertTimeline(every(1000, 1_500, 4_500, 'one'), END_MS)).toBeUndefined();
  });
});

describe('for any two masters that send regular adverts', () => {
  const reign = fc
    .tuple(fc.integer({ min: 2_000, max: 15_000 }), fc.integer({ min: 0, max: 15_000 }))
    .map(([fromMs, lengthMs]) => ({ fromMs, toMs: Math.min(fromMs + lengthMs, END_MS - 1) }));
  const intervalMs = fc.constantFrom(100, 500, 1000, 2000);

  test('the measured overlap is at most one interval too short', async () => {
    await fc.assert(
      fc.property(reign, reign, intervalMs, (one, two, eachMs) => {
        const { dual } = timeline(
          ...CAPTURED,
          ...every(eachMs, one.fromMs, one.toMs, 'one'),
          ...every(eachMs, two.fromMs, two.toMs, 'two'),
        );
        const trueMs = Math.max(0, Math.min(one.toMs, two.toMs) - Math.max(one.fromMs, two.fromMs));
        expect(totalSpanMs(dual)).toBeLessThanOrEqual(trueMs);
        expect(totalSpanMs(dual)).toBeGreaterThanOrEqual(trueMs - eachMs);
      }),
    );
  });

  test('the order of the events does not matter, and the overlap is not longer than the capture', async () => {
    await fc.assert(
      fc.property(reign, reign, intervalMs, (one, two, eachMs) => {
        const events = [
          ...CAPTURED,
          ...every(eachMs, one.fromMs, one.toMs, 'one'),
          ...every(eachMs, two.fromMs, two.toMs, 'two'),
        ];
        const forward = timeline(...events);
        expect(totalSpanMs(timeline(...events.toReversed()).dual)).toBe(totalSpanMs(forward.dual));
        expect(totalSpanMs(forward.dual)).toBeLessThanOrEqual(END_MS);
      }),
    );
  });
});

function timeline(...events: readonly (VrrpAdvert | PacketCaptureEvent)[]): AdvertTimeline {
  const seen = buildAdvertTimeline(events, END_MS);
  if (!seen) throw new Error('nothing was captured');
  return seen;
}

function capture(atMs: number, state: 'started' | 'stopped'): PacketCaptureEvent {
  return { type: 'capture', atMs, state };
}

function every(intervalMs: number, fromMs: number, untilMs: number, host: string): VrrpAdvert[] {
  const number = Math.floor((untilMs - fromMs) / intervalMs) + 1;
  return Array.from({ length: number }, (_, index) => ({
    ...advert(fromMs + intervalMs * index, host),
    advertIntervalS: intervalMs / 1000,
  }));
}

function advert(atMs: number, host: string): VrrpAdvert {
  return {
    type: 'vrrp.advert',
    atMs,
    source: '10.10.102.9',
    host,
    virtualRouterId: 51,
    priority: 100,
    advertIntervalS: 1,
  };
}
