import { expect, test } from 'vitest';
import { parseTopology } from '../../config/read-topology.ts';
import type { DescribedTopology } from '../../domain/topology/topology.ts';
import { shiftTopologyAddresses } from '../../lab/providers/containers/instances.ts';
import { changedTopologyKeys } from './idle-cluster.ts';

const topologyOf = (text: string): DescribedTopology => parseTopology(text, 'lab.yaml', 'lab').topology;

test.each([
  ['{}', []],
  ['keepalived: { advertIntervalS: 5 }', ['keepalived']],
  ['vip: 10.10.102.22/24', ['vip']],
  ['dns: deployment', ['dns']],
  ['etcd: { electionTimeoutMs: 2000 }', ['etcd']],
  ['protect: [10-10-103-96.node]', ['protect']],
])('a kept lab of any instance differs from %s in %j', (text, keys) => {
  for (const instance of [0, 3]) {
    const stored = JSON.stringify(shiftTopologyAddresses(topologyOf('{}'), instance));
    expect(
      changedTopologyKeys(
        { runId: 'lab', instance, topology: JSON.parse(stored) as DescribedTopology },
        topologyOf(text),
      ),
    ).toEqual(keys);
  }
});
