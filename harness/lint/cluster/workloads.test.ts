import { expect, test } from 'vitest';
import { lintDisruptionBudgets, lintHeldLeases } from './workloads.ts';

test.each([
  [15, 4_000, undefined],
  [15, 12_000, 'note'],
  [15, 20_000, 'weakness'],
  [137, 60_000, undefined],
  [4, undefined, 'weakness'],
])('a lease of %d s and a failover of %s ms: %s', (durationS, failoverMs, severity) => {
  const [finding] = lintHeldLeases([{ name: 'a/b', durationS }], failoverMs);
  expect(finding?.severity).toBe(severity);
  const advisedS = Number(/lease to (\d+) s/.exec(finding?.remedy ?? '')?.[1] ?? durationS);
  expect(lintHeldLeases([{ name: 'a/b', durationS: advisedS }], failoverMs)).toEqual([]);
});

test.each([
  [1, 1, 1, 'weakness'],
  [2, 3, 2, 'note'],
  [1, 2, 2, undefined],
  [1, 0, 0, undefined],
])(
  'a budget that needs %d of %d pods and has %d: %s',
  (desiredHealthy, expectedPods, currentHealthy, severity) => {
    expect(
      lintDisruptionBudgets([{ name: 'a/b', desiredHealthy, expectedPods, currentHealthy }])[0]?.severity,
    ).toBe(severity);
  },
);

test('a budget whose operator moves the pods is a note', () => {
  const budget = { name: 'a/b', desiredHealthy: 1, expectedPods: 1, currentHealthy: 1, operator: 'Longhorn' };
  expect(lintDisruptionBudgets([budget])).toMatchObject([
    { severity: 'note', consequence: expect.stringContaining('Longhorn') },
  ]);
});
