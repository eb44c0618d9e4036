import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { quorumOf, toleratedFailures } from '../domain/quorum.ts';
import type { FaultEffect } from '../record/events.ts';
import { damageFromEffects, possibleDamages, subsetsOf } from './damage.ts';
import { predictEtcdQuorum, describeQuorum } from './quorum.ts';

const MEMBERS = ['a', 'b', 'c'];

describe('a quorum', () => {
  test.each([
    [1, 1, 0],
    [2, 2, 0],
    [3, 2, 1],
    [4, 3, 1],
    [5, 3, 2],
  ])('of %i members needs %i and tolerates the loss of %i', (members, needed, tolerated) => {
    expect(quorumOf(members)).toBe(needed);
    expect(toleratedFailures(members)).toBe(tolerated);
  });

  test('is a majority, so there are never two disjoint quorums', async () => {
    await fc.assert(
      fc.property(fc.integer({ min: 1, max: 99 }), (members) => {
        expect(2 * quorumOf(members)).toBeGreaterThan(members);
        expect(toleratedFailures(members) + quorumOf(members)).toBe(members);
      }),
    );
  });
});

describe.each([1, 2, 3])('with %i members, the quorum', (size) => {
  const members = MEMBERS.slice(0, size);
  const links = members.flatMap((from) =>
    members.filter((to) => to !== from).map((to) => ({ from, to, traffic: 'all' as const })),
  );

  test('is lost exactly if no election can be won, for any lost members and one-way links', () => {
    for (const hostsDown of subsetsOf(members)) {
      for (const cuts of subsetsOf(links)) {
        const quorum = predictEtcdQuorum(members, damageFromEffects([{ hostsDown, cuts }]));
        const winners = winnersOf(members, hostsDown, cuts);
        expect(quorum.state === 'lost', JSON.stringify({ hostsDown, cuts })).toBe(winners.length === 0);
        expect(winners.every((winner) => quorum.serving.includes(winner))).toBe(true);
        if (quorum.state === 'kept') expect(quorum.serving.length).toBeGreaterThanOrEqual(quorum.needed);
      }
    }
  });

  test('has a description that contains the numbers of members', () => {
    for (const hostsDown of subsetsOf(members)) {
      const words = describeQuorum(predictEtcdQuorum(members, damageFromEffects([{ hostsDown }])));
      expect(words).toContain(`${size} etcd member`);
      if (hostsDown.length > 0) expect(words).toContain(`${size - hostsDown.length} `);
    }
  });
});

/** Simulates Raft: the members that receive votes from a quorum, including their own. */
function winnersOf(
  members: readonly string[],
  down: readonly string[],
  cuts: NonNullable<FaultEffect['cuts']>,
): string[] {
  const arrives = (from: string, to: string): boolean =>
    !down.includes(to) && (from === to || !cuts.some((cut) => cut.from === from && cut.to === to));
  return members.filter((candidate) => {
    if (down.includes(candidate)) return false;
    let votes = 0;
    for (const voter of members) if (arrives(candidate, voter) && arrives(voter, candidate)) votes += 1;
    return votes > members.length / 2;
  });
}

test('a leader is possible, but not certain, if two members reach each other only through a third', () => {
  const cuts = [
    { from: 'a', to: 'c', traffic: 'all' as const },
    { from: 'c', to: 'a', traffic: 'all' as const },
  ];
  expect(predictEtcdQuorum(MEMBERS, damageFromEffects([{ cuts }])).state).toBe('possible');
  const isolated = [
    ...cuts,
    { from: 'b', to: 'c', traffic: 'all' as const },
    { from: 'c', to: 'b', traffic: 'all' as const },
  ];
  expect(predictEtcdQuorum(MEMBERS, damageFromEffects([{ cuts: isolated }]))).toMatchObject({
    state: 'kept',
    serving: ['a', 'b'],
  });
});

test('the description of a lost quorum names the failed member', () => {
  const quorum = predictEtcdQuorum(['a', 'b'], damageFromEffects([{ hostsDown: ['a'] }]));
  expect(describeQuorum(quorum)).toBe('2 etcd members need 2 for quorum; a is down, 1 is left');
});

describe('damage', () => {
  test('by lost adverts does not affect other traffic', () => {
    const damage = damageFromEffects([{ cuts: [{ from: 'a', to: 'b', traffic: 'vrrp' }] }]);
    expect([damage.hears('b', 'a', 'vrrp'), damage.hears('b', 'a', 'all'), damage.linked('a', 'b')]).toEqual([
      false,
      true,
      true,
    ]);
  });

  test('includes both possible states of a process that restarts', () => {
    const lost = { host: 'a', process: 'etcd' as const, comesBack: true as const };
    const damages = possibleDamages([{ processesDown: [lost, { host: 'b', process: 'etcd' }] }]);
    expect(damages.map((one) => one.runsProcess('a', 'etcd'))).toEqual([false, true]);
    expect(damages.map((one) => one.runsProcess('b', 'etcd'))).toEqual([false, false]);
  });

  test('includes both possible states of a host that reboots, unless another fault keeps it down', () => {
    const reboots = { hostsDown: ['a', 'b'], hostsComeBack: ['a'] };
    expect(possibleDamages([reboots]).map((one) => [one.runs('a'), one.runs('b')])).toEqual([
      [false, false],
      [true, false],
    ]);
    const kept = possibleDamages([reboots, { hostsDown: ['a'] }]);
    expect(kept.map((one) => one.runs('a'))).toEqual([false, false]);
  });
});
