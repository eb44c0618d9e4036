// Zones of a topology: as labels, as targets of faults, in predictions and in reports.
import { expect, test } from 'vitest';
import { designOf, predict } from '../../../harness/advise/predict.ts';
import { parseTopology } from '../../../harness/config/read-topology.ts';
import { preferredVipHolder } from '../../../harness/domain/facts.ts';
import type { DescribedTopology } from '../../../harness/domain/topology/topology.ts';
import { failureLabel, classifyFault } from '../../../harness/judge/timeline/fault-labels.ts';
import { joinConfiguration } from '../../../harness/lab/build/kubeadm.ts';
import { DEFAULT_PROFILE } from '../../../harness/lab/images/profiles/index.ts';
import { assumedRolesFromTopology } from '../../../harness/scenario/assumed-roles.ts';
import { resolveTargetsOffline, resolveTargets } from '../../../harness/scenario/targets.ts';

/** @param zones of three control-plane nodes with etcd, and of two workers */
function inZones(zones: string): DescribedTopology {
  const hosts = zones.split(' ').map((zone, index) => ({
    name: index < 3 ? `cp-${index + 1}` : `worker-${index - 2}`,
    address: `10.10.102.${91 + index}`,
    roles: index < 3 ? ['master', 'etcd'] : ['node'],
    zone,
  }));
  return parseTopology(JSON.stringify({ hosts }), 'zones.yaml', 'lab').topology;
}

async function outagesOfZones(zones: string): Promise<object> {
  const { scenarios } = await predict(designOf(inZones(zones)));
  const rows = scenarios.filter(({ scenario }) => scenario.includes('zone:'));
  return Object.fromEntries(rows.map(({ scenario, outages }) => [scenario, outages['api']]));
}

test('three zones survive the loss of each, and two not that of the larger one', async () => {
  const limited = expect.stringMatching(/^\d.* s$/);
  expect(await outagesOfZones('a b c a b')).toEqual({
    'power-off zone:a': limited,
    'power-off zone:b': limited,
    'power-off zone:c': limited,
  });
  expect(await outagesOfZones('a a b a b')).toEqual({
    'power-off zone:a': 'until healed',
    'power-off zone:b': limited,
  });
});

test('a zone is a target, and an unknown one is refused with those that exist', async () => {
  const topology = inZones('a b c a b');
  const context = { cluster: assumedRolesFromTopology(topology), random: () => 0 };
  expect(await resolveTargets(context, 'zone:b, vip-holder')).toEqual(['cp-2', 'worker-2', 'cp-1']);
  expect(resolveTargetsOffline(topology, 'zone:a')).toEqual(['cp-1', 'worker-1']);
  expect(() => resolveTargetsOffline(topology, 'zone:north')).toThrow(/zone:north.*zone:a, zone:b, zone:c/s);
  expect(() => resolveTargetsOffline(parseTopology('', 'plain.yaml').topology, 'zone:a')).toThrow(
    'plain has no zones',
  );
});

test('a node registers with the label of its zone', () => {
  const topology = inZones('a b c a b');
  const secrets = { bootstrapToken: '', certificateKey: '' };
  expect(joinConfiguration(topology, preferredVipHolder(topology), DEFAULT_PROFILE, secrets, '')).toMatch(
    /name: node-labels\s+value: topology.kubernetes.io\/zone=a/,
  );
});

test('the report names the zone that was lost', () => {
  const words = (target: string): string =>
    failureLabel([classifyFault({ kind: 'power-off', target, params: {} }, inZones('a b c a b'), [])]);
  expect(words('worker-1,cp-1')).toBe('Zone a: power off');
  expect(words('worker-2,cp-1')).toBe('2 hosts: power off');
});
