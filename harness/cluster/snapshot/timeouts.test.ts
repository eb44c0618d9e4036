import { expect, test } from 'vitest';
import { storedSnapshot } from '../../../test/no-lab/unit/snapshots/stored.ts';
import { lintSnapshot } from '../../advise/lint-report.ts';
import { type ClusterState, type Health, type Snapshot, valueIfRead } from '../../domain/snapshot.ts';
import { InspectionCoverage } from '../inspection/coverage.ts';
import { withTimeoutsAsGaps } from './timeouts.ts';

const HEALTHY = storedSnapshot('defects/healthy.hosts');
const SLOW: Health = { broken: 'does not answer', cause: 'timeout' };

function lintWith(section: keyof ClusterState, health: Health, more: Snapshot = {}) {
  const parts = valueIfRead<readonly { readonly host?: string }[]>(HEALTHY[section]) ?? [];
  const snapshot = {
    ...HEALTHY,
    ...more,
    [section]: parts.map((one) => (one.host === 'cp-b' ? { ...one, health } : one)),
  };
  const coverage = new InspectionCoverage();
  const state = withTimeoutsAsGaps(snapshot as ClusterState, snapshot, coverage);
  return lintSnapshot({ ...snapshot, ...state, gaps: coverage.gaps });
}

test.each(['etcd', 'apiservers', 'holders'] as const)(
  'a timeout in %s is a gap, and no finding',
  (section) => {
    const { answer, findings, notChecked } = lintWith(section, SLOW);
    expect(answer).not.toBe('would not survive');
    expect(findings.filter(({ proof }) => proof)).toEqual([]);
    expect(notChecked).toEqual([expect.stringMatching(/cp-b: its health check timed out/)]);
  },
);

test('an etcd member that refuses connections is broken, and one that is slow is unknown', () => {
  expect(lintWith('etcd', { broken: 'does not answer' }).answer).toBe('would not survive');
  expect(lintWith('etcd', SLOW).answer).toBe('cannot tell');
});

test.each([
  [true, 'cannot tell'],
  [false, 'would not survive'],
])('a slow member on an unreachable host whose node is Ready (%s): %s', (isReady, answer) => {
  const nodes = (valueIfRead(HEALTHY.nodes) ?? []).map((one) =>
    one.name === 'cp-b' ? { ...one, isReady } : one,
  );
  expect(lintWith('etcd', SLOW, { unreachable: ['cp-b'], nodes }).answer).toBe(answer);
});
