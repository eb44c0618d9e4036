import { expect, test } from 'vitest';
import type { HostSurvey } from '../../cluster/survey/host-survey.ts';
import type { HostPlan } from '../../domain/description.ts';
import { chooseEndpoint, confirmRoles } from './layout.ts';

const MASTER: HostPlan = { name: 'cp-1', address: '10.1.0.11', roles: ['master', 'etcd'] };
const FACTS = { takesPods: false, hasWorkers: true, mayHoldVip: false };

test('a control-plane node is a worker only if it takes pods and there is no other', () => {
  expect(confirmRoles(MASTER, undefined, { ...FACTS, takesPods: true })).toEqual(['master', 'etcd']);
  expect(confirmRoles(MASTER, undefined, { ...FACTS, takesPods: true, hasWorkers: false })).toContain('node');
});

test.each<HostPlan['roles']>([['node'], ['master'], ['master', 'etcd', 'node']])(
  'the roles from %s on are untrue',
  (...roles) => {
    expect(() => confirmRoles(MASTER, roles, FACTS)).toThrow('but your commands gave it [master, etcd]');
  },
);

const choose = (used: string, given?: string) =>
  chooseEndpoint(
    { hosts: [MASTER] },
    [] as readonly HostSurvey[],
    [{ address: used, port: 6443 }],
    given === undefined ? undefined : { key: 'vip', address: given },
  );

test('the endpoint is what the kubelets use, once a host has that address', () => {
  expect(choose('10.1.0.11')).toEqual({ address: '10.1.0.11', port: 6443 });
  expect(choose('10.1.0.10')).toEqual({ missing: expect.stringContaining('has the VIP 10.1.0.10') });
});

test('a VIP that the cluster does not use is an error', () => {
  expect(() => choose('10.1.0.10', '10.1.0.9')).toThrow('vip: 10.1.0.9, but the cluster uses 10.1.0.10');
});
