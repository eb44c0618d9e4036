import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { TOPOLOGY } from '../../../test/fixtures/runs/good-run-plan.ts';
import { hostsWithRole } from '../../domain/description.ts';
import { UsageError } from '../../util/errors.ts';
import type { FaultParams } from '../fault.ts';
import { resolveFaultParams } from '../parameters.ts';
import { partition } from './partition.ts';

const ALL = TOPOLOGY.hosts.map(({ name }) => name);
const MASTERS = hostsWithRole(TOPOLOGY, 'master').map(({ name }) => name);

/** Pairs of hosts that still communicate, by index: "01" if 1 receives from 0. */
function openLinks(targets: readonly string[], params: FaultParams): string[] {
  const { cuts = [] } = partition.effect({
    topology: TOPOLOGY,
    targets,
    params: resolveFaultParams(partition, params),
  });
  return targets.flatMap((from, one) =>
    targets.flatMap((to, other) =>
      from === to || cuts.some((cut) => cut.from === from && cut.to === to) ? [] : [`${one}${other}`],
    ),
  );
}

describe('a partition', () => {
  test.each([
    ['halves of three', MASTERS, { shape: 'halves' }, ['12', '21']],
    ['halves of five', ALL, { shape: 'halves' }, ['01', '10', '23', '24', '32', '34', '42', '43']],
    ['the minority of three', MASTERS, { shape: 'minority' }, ['12', '21']],
    ['a bridge of three', MASTERS, { shape: 'bridge' }, ['01', '10', '12', '21']],
    ['a ring of three', MASTERS, { shape: 'ring' }, ['01', '12', '20']],
    ['sides', MASTERS, { sides: 'master2|masters' }, ['02', '20']],
    [
      'two sides, cutting only what the first one sends',
      MASTERS,
      { sides: 'master1|masters', direction: 'out' },
      ['10', '12', '20', '21'],
    ],
    [
      'two sides, cutting only what the first one receives',
      MASTERS,
      { sides: 'master1|masters', direction: 'in' },
      ['01', '02', '12', '21'],
    ],
  ] as const)('into %s', (_, targets, params, expected) => {
    expect(openLinks(targets, params)).toEqual(expected);
  });

  test('into a ring lets every host receive from a different majority', async () => {
    await fc.assert(
      fc.property(fc.integer({ min: 3, max: 9 }), (number) => {
        const hosts = Array.from({ length: number }, (_, index) => ({
          name: `host${index}`,
          address: `10.10.102.${index}`,
          roles: ['etcd'] as const,
        }));
        const targets = hosts.map(({ name }) => name);
        const plan = {
          topology: { ...TOPOLOGY, hosts },
          targets,
          params: resolveFaultParams(partition, { shape: 'ring' }),
        };
        const { cuts = [] } = partition.effect(plan);
        const groups = targets.map((to) =>
          targets.filter((from) => !cuts.some((cut) => cut.from === from && cut.to === to)).join(' '),
        );
        expect(groups.every((group) => group.split(' ').length === Math.floor(number / 2) + 1)).toBe(true);
        expect(new Set(groups).size).toBe(number);
      }),
    );
  });

  test.each([
    [MASTERS, { sides: 'master1' }, 'expected at least two, each with at least one host'],
    [MASTERS, { sides: 'master1|master1' }, 'expected at least two, each with at least one host'],
    [MASTERS, { sides: 'master1|node1' }, 'is not a target'],
    [MASTERS, { sides: 'master1,observer|masters' }, 'the observer cannot be on a side'],
    [MASTERS, { sides: 'master1|mastr2' }, 'unknown host "mastr2"'],
    [MASTERS.slice(0, 1), {}, 'at least 2 hosts'],
    [MASTERS.slice(0, 2), { shape: 'bridge' }, 'at least 3 hosts'],
    [MASTERS, { shape: 'ring', direction: 'in' }, 'does not support a direction'],
    [MASTERS, { sides: 'master1|master2|master3', direction: 'in' }, 'requires exactly two sides, not 3'],
  ])('of %j with %j is rejected: %s', (targets, params, message) => {
    expect(() => openLinks(targets, params)).toThrow(UsageError);
    expect(() => openLinks(targets, params)).toThrow(message);
  });
});
