// DNS runs on the masters, so it depends on them, but not on the API.
import { expect, test } from 'vitest';
import { HOLDER, MASTERS, NODES, TOPOLOGY, VRRP_INSTANCES } from '../../test/fixtures/runs/good-run-plan.ts';
import { expectationsOf } from '../../test/support/expectations.ts';
import type { FaultEffect } from '../record/events.ts';
import type { CapabilityPrediction } from './prediction.ts';

const [NODE, OTHER] = NODES;

function dnsUnder(effect: FaultEffect): CapabilityPrediction | undefined {
  const topology = { ...TOPOLOGY, dns: 'daemonset' as const };
  const found = expectationsOf(topology, VRRP_INSTANCES, [effect]);
  return found.find(({ capability }) => capability === `dns-from ${NODE}`);
}

test('a cluster without DNS has no expectations for it', () => {
  const found = expectationsOf(TOPOLOGY, VRRP_INSTANCES, []);
  expect(found.filter(({ capability }) => capability.startsWith('dns'))).toEqual([]);
});

test.each<[string, FaultEffect, Partial<CapabilityPrediction>]>([
  ['must not fail without a fault', {}, { expected: 'must-not-fail' }],
  // 23.8 s until a new controller-manager leads, and 50 s until the master is removed from the endpoints.
  [
    'may fail for a limited time when a master loses power',
    { hostsDown: [HOLDER] },
    { works: true, transitionMs: 73_800 },
  ],
  [
    'may fail for a limited time when a master is frozen',
    { hostsFrozen: [HOLDER] },
    { works: true, transitionMs: 73_800 },
  ],
  ['must fail when all masters lose power', { hostsDown: MASTERS }, { expected: 'must-fail' }],
  ["must fail when the client's node loses power", { hostsDown: [NODE] }, { expected: 'must-fail' }],
  [
    'must not fail when etcd, and so the API, is unavailable',
    { hostsDown: [OTHER] },
    { expected: 'must-not-fail' },
  ],
  [
    'may fail until healing when a master and etcd are down, because endpoints stay unchanged',
    { hostsDown: [HOLDER, OTHER] },
    { works: undefined, expected: 'may-fail' },
  ],
  [
    'may fail until healing when the node cannot reach a master',
    { cuts: [{ from: NODE, to: HOLDER, traffic: 'all' }] },
    { works: undefined },
  ],
  [
    'must not fail when every apiserver is dead',
    { processesDown: MASTERS.map((host) => ({ host, process: 'kube-apiserver' as const })) },
    { expected: 'must-not-fail' },
  ],
])('DNS %s', (_, effect, expected) => {
  expect(dnsUnder(effect)).toMatchObject(expected);
});
