import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type { ArpEntry, PowerChanged, VipAddressEvent } from '../../record/events.ts';
import { buildArpTimeline, type ArpTimeline, type UncertainHolderPeriod } from './arp-timeline.ts';
import { totalSpanMs } from './span.ts';
import { buildVipTimeline, type VipTimeline } from './vip-timeline.ts';

const HOSTS = ['one', 'two'];
const END_MS = 1000;

/** Host one holds the VIP until 300, no host until 400, then host two. */
const moved = holders(
  address(0, 'one', true),
  address(0, 'two', false),
  address(300, 'one', false),
  address(400, 'two', true),
);

describe('the ARP entry', () => {
  test('is fresh while it points to the holder, and stale between a VIP move and its update', () => {
    const timeline = buildArpTimeline([entry(0, 'one'), entry(450, 'two')], moved, END_MS);
    expect(summed(timeline)).toMatchObject({
      watchedMs: 1000,
      freshMs: 300 + 550,
      unresolvedMs: 0,
      staleMs: { lowerMs: 150, upperMs: 150 },
    });
    expect(timeline.stretches.map(({ state }) => state)).toEqual(['fresh', 'stale', 'stale', 'fresh']);
  });

  test('misleads clients only while another host holds the VIP', () => {
    const { misledMs } = buildArpTimeline([entry(0, 'one'), entry(450, 'two')], moved, END_MS);
    expect(misledMs).toBe(50);
  });

  test('is unresolved, not stale, while it has no link address', () => {
    const entries = [entry(0, 'one'), { ...entry(300), state: 'FAILED' }, entry(410, 'two')];
    expect(summed(buildArpTimeline(entries, moved, END_MS))).toMatchObject({
      unresolvedMs: 110,
      staleMs: { lowerMs: 0, upperMs: 0 },
    });
  });

  test('may be stale while the host that it points to is not watched', () => {
    const lost = holders(
      address(0, 'one', true),
      address(0, 'two', false),
      { ...address(200, 'one', false), source: 'lost' },
      address(500, 'one', false),
      address(500, 'two', true),
    );
    const timeline = buildArpTimeline([entry(0, 'one'), entry(600, 'two')], lost, END_MS);
    expect(summed(timeline).staleMs).toEqual({ lowerMs: 100, upperMs: 400 });
    expect(timeline.misledMs).toBe(100);
  });

  test('may be stale from the earliest injection time, and certainly is from the latest', () => {
    const cut = holders(
      address(0, 'one', true),
      address(0, 'two', false),
      { type: 'power', atMs: 300, host: 'one', state: 'off' },
      address(400, 'two', true),
    );
    const injection = { host: 'one', fromMs: 260, toMs: 300 };
    const timeline = buildArpTimeline([entry(0, 'one'), entry(450, 'two')], cut, END_MS, [injection]);
    expect(summed(timeline)).toMatchObject({
      staleMs: { lowerMs: 150, upperMs: 190 },
      freshMs: 260 + 550,
    });
  });

  test('may be stale if its link address is unknown', () => {
    const unknownHost: ArpEntry = { ...entry(0), linkAddress: '00:00:5e:00:01:33', state: 'REACHABLE' };
    expect(summed(buildArpTimeline([unknownHost], moved, END_MS))).toMatchObject({
      freshMs: 0,
      staleMs: { lowerMs: 0, upperMs: 1000 },
    });
  });

  test('is unknown before its first event and while its watch is lost', () => {
    const entries = [entry(100, 'one'), { ...entry(200), source: 'lost' as const }, entry(700, 'two')];
    expect(summed(buildArpTimeline(entries, moved, END_MS))).toMatchObject({ watchedMs: 400, freshMs: 400 });
    expect(buildArpTimeline([], moved, END_MS).stretches).toEqual([]);
  });

  test('is not judged while the VIP holders are not watched', () => {
    expect(buildArpTimeline([entry(0, 'one')], holders(), END_MS).stretches).toEqual([]);
    const late = holders(address(200, 'one', true), address(200, 'two', false));
    expect(summed(buildArpTimeline([entry(0, 'one')], late, END_MS))).toMatchObject({
      watchedMs: 800,
      freshMs: 800,
      staleMs: { lowerMs: 0, upperMs: 0 },
    });
  });
});

describe('for any entries and any holders', () => {
  const atMs = fc.integer({ min: 0, max: END_MS });
  const host = fc.constantFrom(...HOSTS);
  const anyEntry = fc.oneof(
    fc.tuple(atMs, host).map(([at, name]) => entry(at, name)),
    atMs.map((at) => ({ ...entry(at), state: 'FAILED' })),
    atMs.map((at) => ({ ...entry(at), linkAddress: '00:00:5e:00:01:33' })),
    atMs.map((at) => ({ ...entry(at), source: 'lost' as const })),
  );
  const anyHolding = fc.oneof(
    fc.tuple(atMs, host, fc.boolean()).map(([at, name, present]) => address(at, name, present)),
    fc.tuple(atMs, host).map(([at, name]) => ({ ...address(at, name, false), source: 'lost' as const })),
  );
  const anyDoubt = fc.tuple(atMs, atMs, host).map(([one, other, name]): UncertainHolderPeriod => ({
    host: name,
    fromMs: Math.min(one, other),
    toMs: Math.max(one, other),
  }));
  const anyInput = [
    fc.array(anyEntry, { maxLength: 12 }),
    fc.array(anyHolding, { maxLength: 12 }),
    fc.array(anyDoubt, { maxLength: 3 }),
  ] as const;

  test('every watched time has exactly one state', async () => {
    await fc.assert(
      fc.property(...anyInput, (entries, events, doubts) => {
        const timeline = buildArpTimeline(entries, holders(...events), END_MS, doubts);
        const { watchedMs, freshMs, unresolvedMs, staleMs } = summed(timeline);
        const { misledMs, stretches } = timeline;
        expect(freshMs + unresolvedMs + staleMs.upperMs).toBe(watchedMs);
        expect(watchedMs).toBeLessThanOrEqual(END_MS);
        expect(staleMs.lowerMs).toBeLessThanOrEqual(staleMs.upperMs);
        expect(misledMs).toBeLessThanOrEqual(staleMs.lowerMs);
        stretches.slice(1).forEach(({ fromMs }, index) => {
          expect(fromMs).toBeGreaterThanOrEqual(stretches[index]?.toMs ?? Infinity);
        });
      }),
    );
  });

  test('uncertainty about the holder never narrows the bounds', async () => {
    await fc.assert(
      fc.property(...anyInput, (entries, events, doubts) => {
        const certain = summed(buildArpTimeline(entries, holders(...events), END_MS)).staleMs;
        const uncertain = summed(buildArpTimeline(entries, holders(...events), END_MS, doubts)).staleMs;
        expect(uncertain.lowerMs).toBeLessThanOrEqual(certain.lowerMs);
        expect(uncertain.upperMs).toBeGreaterThanOrEqual(certain.upperMs);
      }),
    );
  });

  test('the order of events with different times does not matter', async () => {
    const distinct = fc.uniqueArray(anyEntry, { maxLength: 12, selector: (one) => one.atMs });
    await fc.assert(
      fc.property(distinct, fc.array(anyHolding, { maxLength: 12 }), (entries, events) => {
        const vip = holders(...events);
        expect(buildArpTimeline(entries.toReversed(), vip, END_MS)).toEqual(
          buildArpTimeline(entries, vip, END_MS),
        );
      }),
    );
  });

  test('the true stale time lies within the bounds even if the injection time is uncertain', async () => {
    await fc.assert(
      fc.property(
        fc.integer({ min: 100, max: 300 }),
        fc.integer({ min: 0, max: 100 }),
        fc.integer({ min: 0, max: 100 }),
        fc.integer({ min: 410, max: 900 }),
        (lostMs, earlier, later, updatedMs) => {
          const injection = { host: 'one', fromMs: lostMs - earlier, toMs: lostMs + later };
          const seen = holders(
            address(0, 'one', true),
            address(0, 'two', false),
            { type: 'power', atMs: injection.toMs, host: 'one', state: 'off' },
            address(405, 'two', true),
          );
          const entries = [entry(0, 'one'), entry(updatedMs, 'two')];
          const { staleMs } = summed(buildArpTimeline(entries, seen, END_MS, [injection]));
          expect(staleMs.lowerMs).toBeLessThanOrEqual(updatedMs - lostMs);
          expect(staleMs.upperMs).toBeGreaterThanOrEqual(updatedMs - lostMs);
          expect(staleMs.upperMs - staleMs.lowerMs).toBe(earlier + later);
        },
      ),
    );
  });
});

/** The time in each state; an unsure entry may have been stale. */
function summed({ stretches, staleMs }: ArpTimeline): {
  readonly watchedMs: number;
  readonly freshMs: number;
  readonly unresolvedMs: number;
  readonly staleMs: { readonly lowerMs: number; readonly upperMs: number };
} {
  const inState = (wanted: string): number => totalSpanMs(stretches.filter(({ state }) => state === wanted));
  return {
    watchedMs: totalSpanMs(stretches),
    freshMs: inState('fresh'),
    unresolvedMs: inState('unresolved'),
    staleMs: { lowerMs: staleMs, upperMs: staleMs + inState('unsure') },
  };
}

function entry(atMs: number, host?: string): ArpEntry {
  const resolved = host === undefined ? {} : { host, linkAddress: `link of ${host}`, state: 'STALE' };
  return { type: 'arp.entry', atMs, source: 'event', ...resolved };
}

function address(atMs: number, host: string, present: boolean): VipAddressEvent {
  return { type: 'vip.address', atMs, host, present, source: 'event' };
}

function holders(...events: readonly (VipAddressEvent | PowerChanged)[]): VipTimeline {
  return buildVipTimeline(events, HOSTS, END_MS);
}
