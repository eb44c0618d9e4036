// The lines are in the format of `ip monitor neigh` from iproute2 6.1.
import { describe, expect, it } from 'vitest';
import { type ArpChange, createArpChangeParser } from './arp.ts';

const VIP = '10.10.102.21';
const ONE = '02:42:0a:0a:66:5b';
const OTHER = '02:42:0a:0a:66:5c';
const START_MS = Date.parse('2026-11-23T09:27:50.000Z');

const stamped = (second: string, line: string): string => `[2026-11-23T09:27:${second}] ${line}`;
const snapshot = (...lines: readonly string[]): string[] => [
  `snapshot ${START_MS / 1000}.0`,
  ...lines,
  'snapshot end',
];

function changes(...lines: readonly string[]): ArpChange[] {
  const view = createArpChangeParser(VIP);
  return lines
    .flatMap((line) => view.read(line))
    .map((change) => ({ ...change, epochMs: Math.round((change.epochMs - START_MS) * 1000) / 1000 }));
}

describe('createArpChangeParser', () => {
  it('reports the initial entry, then changes with microsecond timestamps', () => {
    expect(
      changes(
        ...snapshot(`${VIP} dev eth0 lladdr ${ONE} REACHABLE `),
        stamped('52.269587', `${VIP} dev eth0 lladdr ${OTHER} STALE`),
        stamped('57.644515', `${VIP} dev eth0 lladdr ${OTHER} PROBE`),
      ),
    ).toEqual([
      { epochMs: 0, linkAddress: ONE, state: 'REACHABLE', source: 'snapshot' },
      { epochMs: 2269.587, linkAddress: OTHER, state: 'STALE', source: 'event' },
      { epochMs: 7644.515, linkAddress: OTHER, state: 'PROBE', source: 'event' },
    ]);
  });

  it('has no link address without a resolved entry', () => {
    expect(
      changes(
        ...snapshot(),
        stamped('51.0', `${VIP} dev eth0 lladdr ${ONE} router REACHABLE`),
        stamped('54.134041', `${VIP} dev eth0 FAILED`),
        stamped('54.134081', `Deleted ${VIP} dev eth0 FAILED`),
        stamped('55.0', `${VIP} dev eth0  INCOMPLETE`),
      ),
    ).toEqual([
      { epochMs: 0, source: 'snapshot' },
      { epochMs: 1000, linkAddress: ONE, state: 'REACHABLE', source: 'event' },
      { epochMs: 4134.041, state: 'FAILED', source: 'event' },
      { epochMs: 4134.081, source: 'event' },
      { epochMs: 5000, state: 'INCOMPLETE', source: 'event' },
    ]);
  });

  it('ignores other addresses, even with the same prefix, and repeated events', () => {
    const same = `${VIP} dev eth0 lladdr ${ONE} STALE`;
    expect(
      changes(
        ...snapshot(same, `10.10.102.210 dev eth0 lladdr ${OTHER} STALE`),
        stamped('51.0', `10.10.102.210 dev eth0 lladdr ${OTHER} REACHABLE`),
        stamped('52.0', same),
      ),
    ).toEqual([{ epochMs: 0, linkAddress: ONE, state: 'STALE', source: 'snapshot' }]);
  });

  it('ignores events from before the snapshot and applies later ones', () => {
    const [start = '', ...rest] = snapshot(`${VIP} dev eth0 lladdr ${ONE} STALE`);
    const before = stamped('49.0', `${VIP} dev eth0 lladdr ${OTHER} STALE`);
    const after = stamped('50.5', `${VIP} dev eth0 lladdr ${OTHER} STALE`);
    expect(
      changes(before, start, after, ...rest).map(({ epochMs, linkAddress }) => [epochMs, linkAddress]),
    ).toEqual([
      [0, ONE],
      [500, OTHER],
    ]);
  });
});
