import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { loadTopology } from '../../config/read-topology.ts';
import { leaderTakeoverMs, nodeGraceMs } from '../../index.ts';
import { upgradeStoredTestbed } from '../../record/upgrade.ts';
import type { Description, TestbedDescriptor } from '../description.ts';
import { publicTopology } from './public-topology.ts';

const LAB: Description = loadTopology('reference').topology;
const STORED = new URL('../../../test/fixtures/stored/attached-cluster.json', import.meta.url);
const ATTACHED = upgradeStoredTestbed(JSON.parse(readFileSync(STORED, 'utf8')) as TestbedDescriptor).topology;

// A scenario gets these records as they are.
test.each([LAB, ATTACHED])('the record of $name has what the type promises', (topology) => {
  const network: unknown = expect.stringMatching(/^[\d.]+\/\d+$/);
  const [number, text]: unknown[] = [expect.any(Number), expect.any(String)];
  expect(topology).toMatchObject({
    network,
    podNetwork: network,
    serviceNetwork: network,
    keepalived: {
      virtualRouterId: number,
      advertIntervalS: number,
      authPass: text,
      check: { intervalS: number },
    },
  });
  expect(publicTopology(topology)).toBe(topology);
});

test('of a cluster that is known only through its API, the networks are empty', () => {
  const { name, vip, hosts, observer, cluster } = ATTACHED;
  expect(publicTopology({ name, vip, hosts, observer, cluster })).toMatchObject({
    network: '',
    podNetwork: '',
    serviceNetwork: '',
    kubernetesVersion: cluster.kubernetesVersion,
    keepalived: { advertIntervalS: 1, check: { weight: 0 } },
  });
});

test('timers can be asked for a release, or for a cluster', () => {
  expect(nodeGraceMs({ kubernetesVersion: 'v1.31.0' })).toBe(40_000);
  expect(nodeGraceMs({ kubernetesVersion: 'v1.32.0' })).toBe(50_000);
  expect(leaderTakeoverMs({})).toBe(24_800);
  const timers = { nodeGrace: { value: 7_000, from: 'a flag' } };
  expect(nodeGraceMs({ cluster: { ...LAB.cluster, timers } })).toBe(7_000);
});
