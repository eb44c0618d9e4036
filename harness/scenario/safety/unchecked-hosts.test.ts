// A host that holdfast could not read may have a defect that keeps it from booting.
import { expect, test } from 'vitest';
import { loadTopology } from '../../config/read-topology.ts';
import type { FaultEffect } from '../../record/events.ts';
import { applySafetyRules, type SafetyContext } from './refusals.ts';

const { topology } = loadTopology('stacked');
const [UNREAD = '', READ = ''] = topology.hosts.map(({ name }) => name);

function refusalsOf(effect: FaultEffect, provider: string, policy: SafetyContext['policy'] = {}): unknown[] {
  const cluster = { ...topology.cluster, uncheckedHosts: [UNREAD] };
  const clusterRecord = { provider, topology: { ...topology, cluster } };
  const fault = { kind: 'power-off', targets: effect.hostsDown ?? [], effect, actions: undefined };
  return applySafetyRules(fault, { clusterRecord, policy, standing: [], losesQuorum: false }).filter(
    ({ reason }) => reason.includes('could not read'),
  );
}

test.each([[[UNREAD]], [[READ, UNREAD]]])(
  'on an attached cluster, a power cut of %j needs consent, because a host is unread',
  (hostsDown) => {
    expect(refusalsOf({ hostsDown }, 'inventory')).toMatchObject([
      { host: UNREAD, flag: '--allow-lasting-changes' },
    ]);
    expect(refusalsOf({ hostsDown }, 'inventory', { allowLastingChanges: true })).toEqual([]);
  },
);

test('an unread host prevents neither the power cut of another host, nor one in a lab', () => {
  expect(refusalsOf({ hostsDown: [READ] }, 'inventory')).toEqual([]);
  expect(refusalsOf({ hostsDown: [UNREAD] }, 'containers')).toEqual([]);
});
