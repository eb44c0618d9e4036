import { execSync } from 'node:child_process';
import { describe, expect, test } from 'vitest';
import { BALANCED, FOUND, STACKED } from '../../test/fixtures/runs/found-topology.ts';
import { TOPOLOGY } from '../../test/fixtures/runs/good-run-plan.ts';
import { hostsWithRole } from './description.ts';
import {
  usesOnlyLocalEtcdMember,
  hasVrrp,
  healthNeedsClientCertificate,
  keepalivedConfPath,
  missingRequirement,
  nodeGraceMs,
  PRINT_SERVERS_SHELL,
  releaseFactsOf,
  supervisorOf,
  systemdUnitOf,
} from './facts.ts';
import { describePlan } from './topology/topology.ts';

test('a topology without detected facts has the properties of a lab', () => {
  expect([TOPOLOGY.cluster.apiPort, TOPOLOGY.cluster.hasWorkload, hasVrrp(TOPOLOGY)]).toEqual([
    6443,
    true,
    true,
  ]);
  expect(keepalivedConfPath(TOPOLOGY)).toBe('/etc/keepalived/keepalived.conf');
  expect(supervisorOf('etcd', TOPOLOGY)).toBe('systemd');
  expect(supervisorOf('keepalived', TOPOLOGY)).toBe('systemd');
  expect(supervisorOf('kube-scheduler', TOPOLOGY)).toBe('static-pod');
  expect(systemdUnitOf('containerd', TOPOLOGY)).toBe('containerd');
  expect(TOPOLOGY.hosts.some(({ name }) => usesOnlyLocalEtcdMember(TOPOLOGY, name))).toBe(false);
  expect(missingRequirement(TOPOLOGY, ['vrrp', 'workload', 'own build'])).toBeUndefined();
});

test('a lab without workers has no workload', () => {
  const withoutWorkers = describePlan({ ...TOPOLOGY, hosts: hostsWithRole(TOPOLOGY, 'master') });
  expect(missingRequirement(withoutWorkers, ['workload'])).toContain('logapi is not deployed');
});

test('the time until a silent node is NotReady is the default of its release', () => {
  expect(nodeGraceMs(TOPOLOGY)).toBe(40_000);
  expect(nodeGraceMs(describePlan({ ...TOPOLOGY, kubernetesVersion: 'v1.31.14' }))).toBe(40_000);
  expect(nodeGraceMs(describePlan({ ...TOPOLOGY, kubernetesVersion: 'v1.32.0' }))).toBe(50_000);
  expect(nodeGraceMs(STACKED)).toBe(40_000);
  const unknown = { ...FOUND, kubernetesVersion: 'v1.36.2', timers: {} };
  expect(nodeGraceMs({ ...TOPOLOGY, cluster: unknown })).toBe(50_000);
});

test('a cluster of v1.4.5 has the API, the runtime and the limits of that release', () => {
  const seed = describePlan({ ...TOPOLOGY, kubernetesVersion: 'v1.4.5' });
  expect(releaseFactsOf(seed)).toMatchObject({
    readyPath: '/healthz',
    workloads: '/apis/extensions/v1beta1',
  });
  expect([systemdUnitOf('containerd', seed), healthNeedsClientCertificate(seed)]).toEqual(['docker', true]);
  expect(missingRequirement(seed, ['own build'])).toContain('no way to replace its hosts');
  expect(releaseFactsOf(describePlan({ ...TOPOLOGY, kubernetesVersion: 'v1.36.2' }))).toMatchObject({
    readyPath: '/readyz',
    workloads: '/apis/apps/v1',
    nodeGraceMs: 50_000,
  });
});

describe('an attached cluster', () => {
  test('has its own port, supervisors and files', () => {
    expect([STACKED.cluster.apiPort, STACKED.cluster.hasWorkload, hasVrrp(STACKED)]).toEqual([
      8443,
      false,
      true,
    ]);
    expect(keepalivedConfPath(STACKED)).toBe('/etc/ha/keepalived.conf');
    expect(supervisorOf('etcd', STACKED)).toBe('static-pod');
    expect(supervisorOf('keepalived', STACKED)).toBe('static-pod');
    expect(supervisorOf('kubelet', STACKED)).toBe('systemd');
  });

  test.each([
    ['containerd', 'containerd'],
    ['docker', 'docker'],
    ['cri-o', 'crio'],
  ] as const)('with %s has the systemd unit %s', (runtime, unit) => {
    expect(systemdUnitOf('containerd', { ...TOPOLOGY, cluster: { ...FOUND, runtime } })).toBe(unit);
  });

  test('has apiservers that only use their stacked etcd member', () => {
    expect(usesOnlyLocalEtcdMember(STACKED, 'cp-2')).toBe(true);
    expect(usesOnlyLocalEtcdMember(STACKED, 'worker-1')).toBe(false);
  });

  test('gives a reason for each missing requirement', () => {
    expect(missingRequirement(BALANCED, ['vrrp'])).toContain('keepalived does not manage the VIP');
    expect(missingRequirement(BALANCED, ['vip limit'])).toContain('how long the VIP');
    expect(missingRequirement(STACKED, ['vip limit'])).toBeUndefined();
    const lease = { name: 'plndr-cp-lock', durationS: 15, retryPeriodS: 2 };
    const led = (more: object): typeof STACKED =>
      ({
        ...STACKED,
        cluster: { ...STACKED.cluster, vip: { by: 'kube-vip', lease: { ...lease, ...more } } },
      }) as typeof STACKED;
    expect(missingRequirement(led({}), ['vip limit'])).toBeUndefined();
    expect(missingRequirement(led({ isGuess: true }), ['vip limit'])).toContain('how long the VIP');
    expect(missingRequirement(STACKED, ['vip apiserver'])).toBeUndefined();
    const behindHaproxy = {
      ...TOPOLOGY,
      cluster: { ...STACKED.cluster, endpointPort: 16443 },
    } as typeof STACKED;
    expect(missingRequirement(behindHaproxy, ['vip apiserver'])).toContain('a load balancer behind the VIP');
    expect(missingRequirement(STACKED, ['vrrp'])).toBeUndefined();
    expect(missingRequirement(STACKED, ['workload'])).toContain('logapi');
    expect(missingRequirement(STACKED, ['own build'])).toContain('holdfast did not build this cluster');
    expect(missingRequirement(STACKED)).toBeUndefined();
  });
});

const SERVER = 'https://[fd00::21]:6443';
const KUBECONFIG = { clusters: [{ cluster: { 'tls-server-name': 'api', server: SERVER }, name: 'one' }] };

test.each([
  [
    'YAML',
    `clusters:\n- cluster:\n    # server: https://old\n    tls-server-name: api\n    server: ${SERVER}\n`,
  ],
  ['YAML with quotes', `clusters:\n- cluster:\n    server: "${SERVER}" # the VIP\n`],
  ['JSON', `${JSON.stringify(KUBECONFIG, undefined, 2)}\n`],
  ['JSON in one line', `${JSON.stringify(KUBECONFIG)}\n`],
])('the server is read from a kubeconfig in %s', (_, input) => {
  expect(execSync(PRINT_SERVERS_SHELL, { input, encoding: 'utf8' })).toBe(`${SERVER}\n`);
});
