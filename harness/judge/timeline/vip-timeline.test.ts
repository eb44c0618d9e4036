import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type { PowerChanged, VipAddressEvent } from '../../record/events.ts';
import { vipHolderPeriodAt, buildVipTimeline } from './vip-timeline.ts';

const HOSTS = ['one', 'two', 'three'];
const snapshots = [snapshot(0, 'one', true), snapshot(0, 'two', false), snapshot(0, 'three', false)];

describe('the VIP holder', () => {
  test('is known from the first snapshots, which do not count as moves', () => {
    const timeline = buildVipTimeline(snapshots, HOSTS, 1000);
    expect(timeline).toMatchObject({ moves: [], noHolderMs: 0, dualHolderMs: 0 });
    expect(vipHolderPeriodAt(timeline, 500)).toMatchObject({ holders: ['one'], unmonitored: [] });
  });

  test('changes when another host takes over after a power cut, with no holder in between', () => {
    const events = [...snapshots, lost(95, 'one'), power(100, 'one', 'off'), added(3600, 'two')];
    const timeline = buildVipTimeline(events, HOSTS, 5000);
    expect(timeline.moves).toEqual([{ from: 'one', to: 'two', atMs: 3600 }]);
    expect(timeline.noHolderMs).toBe(3500);
    expect(vipHolderPeriodAt(timeline, 5000)?.holders).toEqual(['two']);
  });

  test('changes when a second host takes the VIP, with two holders until the first releases it', () => {
    const timeline = buildVipTimeline([...snapshots, added(500, 'two'), removed(530, 'one')], HOSTS, 1000);
    expect(timeline.moves).toEqual([{ from: 'one', to: 'two', atMs: 500 }]);
    expect(timeline.dualHolderMs).toBe(30);
  });

  test('changes back if the second host releases the VIP before the first', () => {
    const timeline = buildVipTimeline([...snapshots, added(500, 'two'), removed(900, 'two')], HOSTS, 1000);
    expect(timeline.moves.map(({ to }) => to)).toEqual(['two', 'one']);
  });

  test('is undefined after the VIP was released until a host takes it again', () => {
    expect(buildVipTimeline([...snapshots, removed(500, 'one')], HOSTS, 1000).moves).toEqual([
      { from: 'one', to: undefined, atMs: 500 },
    ]);
    expect(
      buildVipTimeline([...snapshots, removed(500, 'one'), added(700, 'one')], HOSTS, 1000).moves,
    ).toEqual([
      { from: 'one', to: undefined, atMs: 500 },
      { from: undefined, to: 'one', atMs: 700 },
    ]);
  });

  test('may be an unmonitored host, so this time does not count as time without a holder', () => {
    const timeline = buildVipTimeline([...snapshots, lost(200, 'one')], HOSTS, 1000);
    expect(timeline.noHolderMs).toBe(0);
    expect(vipHolderPeriodAt(timeline, 900)).toMatchObject({ holders: [], unmonitored: ['one'] });
  });

  test('may be a rebooted host until that host is watched again', () => {
    const events = [...snapshots, power(100, 'one', 'off'), added(200, 'two'), power(300, 'one', 'on')];
    expect(vipHolderPeriodAt(buildVipTimeline(events, HOSTS, 1000), 1000)?.unmonitored).toEqual(['one']);
    const watched = [...events, snapshot(400, 'one', false)];
    expect(vipHolderPeriodAt(buildVipTimeline(watched, HOSTS, 1000), 1000)).toMatchObject({
      holders: ['two'],
      unmonitored: [],
    });
  });

  test('cannot be a host whose watch ended because of a power cut', () => {
    const events = [...snapshots, power(100, 'one', 'off'), lost(140, 'one')];
    expect(vipHolderPeriodAt(buildVipTimeline(events, HOSTS, 1000), 1000)?.unmonitored).toEqual([]);
  });

  test('may be any host that has not been watched yet', () => {
    expect(buildVipTimeline(snapshots.slice(0, 1), HOSTS, 10).stretches).toEqual([
      { fromMs: 0, toMs: 10, holders: ['one'], unmonitored: ['two', 'three'] },
    ]);
    expect(buildVipTimeline([], HOSTS, 10)).toMatchObject({ stretches: [], moves: [] });
  });
});

test('for any events, the timeline has no gaps and the moves are consistent', async () => {
  const host = fc.constantFrom(...HOSTS);
  const atMs = fc.integer({ min: 0, max: 1000 });
  const event = fc.oneof(
    fc
      .tuple(atMs, host, fc.boolean())
      .map(([at, name, present]) => (present ? added(at, name) : removed(at, name))),
    fc.tuple(atMs, host, fc.boolean()).map(([at, name, on]) => power(at, name, on ? 'on' : 'off')),
    fc.tuple(atMs, host).map(([at, name]) => lost(at, name)),
  );
  await fc.assert(
    fc.property(fc.array(event, { minLength: 1, maxLength: 40 }), (events) => {
      const { stretches, moves, noHolderMs, dualHolderMs } = buildVipTimeline(events, HOSTS, 1000);
      stretches.slice(1).forEach(({ fromMs }, index) => expect(fromMs).toBe(stretches[index]?.toMs));
      const spanMs = stretches.reduce((sum, { fromMs, toMs }) => sum + toMs - fromMs, 0);
      expect(noHolderMs + dualHolderMs).toBeLessThanOrEqual(spanMs);
      moves.slice(1).forEach(({ from }, index) => expect(from).toBe(moves[index]?.to));
      moves.forEach(({ from, to }) => expect(from).not.toBe(to));
    }),
  );
});

function snapshot(atMs: number, host: string, present: boolean): VipAddressEvent {
  return { type: 'vip.address', atMs, host, present, source: 'snapshot' };
}

function added(atMs: number, host: string): VipAddressEvent {
  return { type: 'vip.address', atMs, host, present: true, source: 'event' };
}

function removed(atMs: number, host: string): VipAddressEvent {
  return { type: 'vip.address', atMs, host, present: false, source: 'event' };
}

function lost(atMs: number, host: string): VipAddressEvent {
  return { type: 'vip.address', atMs, host, present: false, source: 'lost' };
}

function power(atMs: number, host: string, state: 'on' | 'off'): PowerChanged {
  return { type: 'power', atMs, host, state };
}
