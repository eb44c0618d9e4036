import { expect, test } from 'vitest';
import { FOUND, STACKED } from '../../test/fixtures/runs/found-topology.ts';
import type { DescribedTopology } from '../domain/topology/topology.ts';
import type { FaultEffect } from '../record/events.ts';
import { delayedApiserverExitMs } from './lost-lease.ts';

const host = 'cp-1';
const components = (['kube-apiserver', 'kube-controller-manager'] as const).map(
  (program) => ({ host, program, supervisor: 'systemd', unit: 'k3s' }) as const,
);
const K3S: DescribedTopology = { ...STACKED, cluster: { ...FOUND, components } };

function down(how: 'paused' | 'killed'): FaultEffect {
  return { processesDown: [{ host, process: 'kube-controller-manager', how }] };
}

test('k3s may end late after it was suspended, but not after it was killed', () => {
  const effects = [down('paused'), { hostsFrozen: [host] }, down('killed')];
  expect(effects.map((effect) => delayedApiserverExitMs(K3S, effect))).toEqual([14_400, 14_400, 0]);
});

test('an apiserver with a process of its own does not end with the controller-manager', () => {
  expect(delayedApiserverExitMs(STACKED, { ...down('paused'), hostsFrozen: [host] })).toBe(0);
});
