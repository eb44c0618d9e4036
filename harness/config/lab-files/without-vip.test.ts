// Labs whose endpoint is the address of one host, or the loopback of every node: their plan, their build and what they promise.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { SUITES } from '../../../scenarios/suites.ts';
import { type RepositoryFiles, writeRepository } from '../../../test/support/lab-files.ts';
import { lintTopologyAndFiles } from '../../advise/lint-files.ts';
import { designOf } from '../../advise/predict.ts';
import { hasMovingVip } from '../../domain/endpoint.ts';
import { endpointUrl } from '../../domain/facts.ts';
import type { DescribedTopology } from '../../domain/topology/topology.ts';
import { firstMasterPlan } from '../../lab/build/context.ts';
import { clusterCreationSteps } from '../../lab/build/steps/order.ts';
import { unitsToStart } from '../../lab/build/user-files/unit-files.ts';
import { shiftTopologyAddresses } from '../../lab/providers/containers/instances.ts';
import { selectProbes } from '../../measure/probes/selection.ts';
import { impact } from '../../model/impact.ts';
import { predictSingleLosses } from '../../model/single-losses.ts';
import type { FaultEffect } from '../../record/events.ts';
import { adaptScenariosToDesign } from '../../run/options/adapt-suite.ts';
import { loadTopology } from '../read-topology.ts';
import { withSettingsOfUserFiles } from './plan.ts';

const HOSTS = `hosts:
  - { name: a, address: 10.7.0.11, roles: [master, etcd] }
  - { name: b, address: 10.7.0.12, roles: [master, etcd] }
  - { name: c, address: 10.7.0.13, roles: [master, etcd] }
  - { name: w, address: 10.7.0.21, roles: [node] }
`;
const EDGE = '  - { name: edge, address: 10.7.0.5, roles: [balancer] }\n';

const nginx = (listen: string): RepositoryFiles => ({
  'proxy/etc/nginx/nginx.conf': `events {}
stream {
  upstream api { server 10.7.0.11:6443; server 10.7.0.12:6443; server 10.7.0.13:6443; }
  server { listen ${listen}; proxy_pass api; proxy_connect_timeout 1s; }
}
`,
});
const endpoint = (address: string): RepositoryFiles => ({
  'kubeadm.yaml': `apiVersion: kubeadm.k8s.io/v1beta4\nkind: ClusterConfiguration\ncontrolPlaneEndpoint: ${address}\n`,
});
const filesFor = (hosts: string): string => `files: { ${hosts}: proxy }\nkubeadm: [kubeadm.yaml]\n`;

function load(text: string, ...files: readonly RepositoryFiles[]): DescribedTopology {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-files-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const all = files.reduce((earlier, more) => ({ ...earlier, ...more }), { 'lab.yaml': text });
  return loadTopology(writeRepository(folder, all), 'lab').topology;
}

const stepsOf = (topology: DescribedTopology): string[] =>
  clusterCreationSteps(topology).map(({ name }) => name);
const weaknessesOf = (topology: DescribedTopology): string[] =>
  lintTopologyAndFiles(topology).findings.flatMap(({ id, severity }) => (severity === 'note' ? [] : id));
const apiUnder = (design: DescribedTopology, effect: FaultEffect): unknown =>
  impact({ design }, [effect], ['api'])[0];
const fatalLosses = (design: DescribedTopology): string[] | undefined =>
  predictSingleLosses({ design }, [])?.flatMap(({ lost, host, withinMs }) =>
    withinMs === undefined ? `${lost} ${host}` : [],
  );

describe("one balancer's own address", () => {
  const lab = (): DescribedTopology =>
    load(`vip: 10.7.0.5\n${HOSTS}${EDGE}${filesFor('edge')}`, nginx('6443'), endpoint('10.7.0.5:6443'));

  test('gets no keepalived, and its balancer starts between the check of the files and kubeadm init', () => {
    const topology = lab();
    expect(hasMovingVip(topology)).toBe(false);
    expect(designOf(topology).instances).toEqual([]);
    expect(stepsOf(topology).filter((name) => /VIP|keepalived|observer/.test(name))).toEqual([]);
    const needsOf = (step: string): unknown =>
      clusterCreationSteps(topology).find(({ name }) => name === step)?.needs;
    expect(needsOf('services started')).toContain('your files checked');
    expect(needsOf('first master initialized')).toContain('services started');
    expect(needsOf('endpoint answering')).toContain('other masters joined');
  });

  test('is the only single point of failure', () => {
    const topology = lab();
    expect(weaknessesOf(topology)).toEqual(['endpoint-on-one-host']);
    expect(fatalLosses(topology)).toEqual(['host edge']);
    expect(apiUnder(topology, { processesDown: [{ host: 'edge', process: 'nginx' }] })).toMatchObject({
      works: false,
      because: expect.stringContaining('the load balancer on edge does not work') as string,
    });
  });

  test('gets the substitutes of the scenarios for a VIP', async () => {
    const { scenarios } = await adaptScenariosToDesign(SUITES['quick'] ?? [], lab());
    expect(scenarios.slice(1)).toEqual(['isolate-master', 'kill-apiserver', 'power-off-master']);
  });
});

test("a control-plane node's own address makes it the first master, and the API depends on its apiserver", () => {
  const topology = load(`vip: 10.7.0.12\n${HOSTS}`);
  expect(firstMasterPlan(topology).name).toBe('b');
  expect(fatalLosses(topology)).toEqual(['host b', 'apiserver b']);
});

describe('a balancer on the loopback of each node', () => {
  const lab = (vip = '127.0.0.1', name = '127.0.0.1'): DescribedTopology =>
    load(`vip: ${vip}\n${HOSTS}${filesFor('all')}`, nginx('127.0.0.1:6445'), endpoint(`${name}:6445`));

  test.each([
    ['127.0.0.1', '127.0.0.1'],
    ['127.0.0.1', 'api.example.test'],
    ['10.7.0.10', '127.0.0.1'],
    ['10.7.0.10', 'localhost'],
  ])('is the design with vip %s and the endpoint %s', (vip, name) => {
    const topology = lab(vip, name);
    expect(endpointUrl(topology)).toBe('https://127.0.0.1:6445');
    expect(topology.network).toBe('10.7.0.0/24');
    expect(stepsOf(topology).filter((step) => /VIP|keepalived|observer/.test(step))).toEqual([
      'balancer on the observer',
    ]);
  });

  test('has no single point of failure, and workers are measured through their own balancer', () => {
    const topology = lab();
    expect([weaknessesOf(topology), fatalLosses(topology)]).toEqual([[], []]);
    expect(apiUnder(topology, { hostsDown: ['a'] })).toMatchObject({ works: true, transitionMs: 4_000 });
    expect(selectProbes({ topology }).filter(({ capability }) => capability === 'node-api')).toMatchObject([
      { from: 'w', url: 'https://127.0.0.1:6445/readyz' },
    ]);
  });

  test("may be missing on control-plane nodes only if it has the apiservers' port, and they need not join through it", () => {
    const on =
      (port: number, kubeadm = '') =>
      () =>
        load(
          `vip: 127.0.0.1\n${HOSTS}files: { nodes: proxy }\n${kubeadm}`,
          nginx(`127.0.0.1:${port}`),
          endpoint(`localhost:${port}`),
        );
    expect(on(6443)().cluster.balancer?.program).toBe('nginx');
    expect(on(6443, 'kubeadm: [kubeadm.yaml]')).toThrow('found none for a, b, c');
    expect(on(6445)).toThrow('expected a balancer at 127.0.0.1:6445 on every node, found none for a, b, c');
  });

  test("is demanded of the user's commands only when they have run, and their own cluster may do without it on the masters", () => {
    const waiting = load(`vip: 127.0.0.1\n${HOSTS}provision: [make]\n`);
    const after = (topology: DescribedTopology, hasLeftCluster: boolean) => () =>
      withSettingsOfUserFiles({
        ...topology,
        provision: {
          folder: '',
          commands: [],
          digest: '',
          outcome: { hasLeftCluster, added: [], untested: [] },
        },
      });
    expect(after(waiting, true)).toThrow('your commands left no HAProxy or nginx');
    const single = HOSTS.replaceAll(/.*name: [bc].*\n/g, '');
    const left = load(
      `vip: 127.0.0.1\n${single}${filesFor('nodes')}`,
      nginx('127.0.0.1:6443'),
      endpoint('localhost:6443'),
    );
    const withMasters = { ...left, hosts: waiting.hosts };
    expect(after(withMasters, true)).not.toThrow();
    expect(after(withMasters, false)).toThrow('found none for a, b, c');
  });

  test('must listen on the port of the endpoint', () => {
    expect(() =>
      load(`vip: 127.0.0.1\n${HOSTS}${filesFor('all')}`, nginx('127.0.0.1:6445'), endpoint('localhost:6446')),
    ).toThrow('expected a balancer at 127.0.0.1:6446');
  });

  test('is not behind a VIP that the nodes use', () => {
    const topology = load(
      `vip: 10.7.0.10\n${HOSTS}${filesFor('all')}`,
      nginx('127.0.0.1:6445'),
      endpoint('10.7.0.10:6443'),
    );
    expect([hasMovingVip(topology), topology.cluster.balancer]).toEqual([true, undefined]);
  });

  test("may be holdfast's HAProxy, which runs as a unit and keeps its address in a second lab", () => {
    const topology = load(`vip: 127.0.0.1\nbalancer: {}\n${HOSTS}`);
    expect(topology.hosts.map((host) => unitsToStart(topology, host).join())).toEqual(
      Array(4).fill('haproxy.service'),
    );
    expect(stepsOf(topology)).toContain('services started');
    expect(shiftTopologyAddresses(topology, 1).vip.address).toBe('127.0.0.1');
  });
});

test.each([
  [`vip: 10.7.0.21\n${HOSTS}`, 'the address of w; expected an unused address, or that of a or b or c'],
  [`vip: 10.7.0.11\n${HOSTS}${EDGE}`, 'the address of a; expected an unused address, or that of edge'],
  [`vip: { by: kube-vip, address: 10.7.0.11 }\n${HOSTS}`, 'which kube-vip can move'],
  [`vip: 10.7.0.11\nguard: on\n${HOSTS}`, 'the guard needs keepalived'],
  [`vip: 127.0.0.1\n${HOSTS}`, 'expected a balancer on each node'],
  [`vip: 127.0.0.1\n${HOSTS}${EDGE}`, 'leads to the hosts with the role balancer'],
])('an endpoint that cannot work is refused: %#', (text, message) => {
  expect(() => load(text)).toThrow(message);
});

test('keepalived may not move the address of a host', () => {
  const conf =
    'vrrp_instance A {\n interface eth0\n virtual_router_id 5\n virtual_ipaddress {\n 10.7.0.11\n }\n}\n';
  expect(() =>
    load(`vip: 10.7.0.11\n${HOSTS}files: { masters: own }`, { 'own/etc/keepalived/keepalived.conf': conf }),
  ).toThrow('which a host has as its own address');
});
