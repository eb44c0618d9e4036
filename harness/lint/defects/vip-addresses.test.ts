import { expect, test } from 'vitest';
import { storedSnapshot } from '../../../test/no-lab/unit/snapshots/stored.ts';
import { toNodeFacts } from '../../cluster/snapshot/api-sections.ts';
import type { HostFact } from '../../domain/inspection.ts';
import { type Snapshot, valueIfRead } from '../../domain/snapshot.ts';
import { applyRules } from '../index.ts';

/** cp-a holds the VIP. */
const HEALTHY = storedSnapshot('defects/healthy.hosts');
const VIP = HEALTHY.design.vip.address;

const found = (change: Snapshot): string[] =>
  applyRules({ ...HEALTHY, ...change }).findings.flatMap(({ id, where }) =>
    id.includes('vip') ? `${id} ${where}` : [],
  );

test.each([
  [{ 'flannel.alpha.coreos.com/public-ip': VIP }, ['192.0.2.1'], true],
  [{ 'projectcalico.org/IPv4Address': `${VIP}/32` }, ['192.0.2.1'], true],
  [{}, [VIP, '192.0.2.1'], true],
  [{ 'projectcalico.org/IPv4Address': '192.0.2.1/24' }, ['192.0.2.1', VIP], false],
])('a node with %j and the addresses %j publishes the VIP: %s', (annotations, internal, isWrong) => {
  const addresses = internal.map((address) => ({ type: 'InternalIP', address }));
  const nodes = [toNodeFacts({ metadata: { name: 'cp-a', annotations }, status: { addresses } })];
  expect(found({ nodes })).toEqual(isWrong ? ['pod-network-uses-vip cp-a'] : []);
});

function withVipOnStandby(holds: boolean, ...facts: readonly HostFact[]): Snapshot {
  const own: Record<string, readonly HostFact[]> = {
    'cp-a': [['vip-present', 'eth0', 'answers']],
    'cp-b': facts,
  };
  return {
    hosts: (valueIfRead(HEALTHY.hosts) ?? []).map((one) => ({
      ...one,
      facts: [...one.facts, ...(own[one.host] ?? [])],
    })),
    holders: (valueIfRead(HEALTHY.holders) ?? []).map((one) =>
      one.host === 'cp-b' ? { ...one, holds } : one,
    ),
  };
}

test.each([
  ['lo', true, ['vip-on-several-hosts cp-b']],
  ['eth0', true, ['vip-on-several-hosts cp-a, cp-b']],
  ['eth0', false, []],
  ['dummyvip0', true, []],
])('a standby has the VIP on %s, and had it a moment earlier: %s', (device, holds, expected) => {
  expect(found(withVipOnStandby(holds, ['vip-present', device, 'answers']))).toEqual(expected);
});

test('direct routing may configure the VIP on a loopback that ARP ignores', () => {
  const configured: HostFact = ['fixed-vip', VIP, '/etc/network/interfaces'];
  expect(found(withVipOnStandby(true, configured, ['vip-present', 'lo', 'silent']))).toEqual([]);
  expect(found(withVipOnStandby(false, configured))).toEqual(['vip-configured-statically cp-b']);
});
