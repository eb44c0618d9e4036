import { expect, test } from 'vitest';
import { loadTopology } from '../../../config/read-topology.ts';
import { faultByName } from '../../../faults/index.ts';
import { resolveFaultParams } from '../../../faults/parameters.ts';
import { bestGateway, isPathLost } from './gateway.ts';

const { topology } = loadTopology('three-workers');
const ALL = topology.hosts.map(({ name }) => name).join();

test.each([
  ['power-off', 'worker-3', {}, 'cp-3', false],
  ['isolate-host', 'worker-3', {}, 'cp-3', false],
  ['drain', 'worker-3', {}, 'cp-3', false],
  ['partition', 'worker-1,worker-2,worker-3', { sides: 'worker-1|nodes' }, 'cp-3', false],
  ['power-off', 'cp-1', {}, 'cp-3', false],
  ['kill-process', 'cp-3', { process: 'kubelet' }, 'cp-2', false],
  ['packet-loss', 'cp-3', {}, 'cp-2', false],
  ['power-off', 'cp-3', {}, 'cp-2', true],
  ['isolate-host', 'cp-3', {}, 'cp-2', true],
  ['power-off', 'cp-1,cp-2,cp-3', {}, 'worker-3', true],
  ['partition', ALL, { sides: 'masters|nodes' }, 'worker-3', true],
])(
  'under %s on %s %j, new connections use %s; the path through cp-3 is lost: %s',
  (kind, target, given, best, isLost) => {
    const fault = faultByName(kind);
    const effect = fault.effect({
      topology,
      targets: target.split(','),
      params: resolveFaultParams(fault, given),
    });
    expect(bestGateway(topology, [{ target, effect }])?.name).toBe(best);
    expect(isPathLost(topology, [{ target, effect }], 'cp-3')).toBe(isLost);
  },
);
