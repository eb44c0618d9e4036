// Steady state of attached clusters, from what their hosts and API say.
import { describe, expect, test } from 'vitest';
import { BALANCED, STACKED, STACKED_INSTANCES } from '../../../test/fixtures/runs/found-topology.ts';
import { TOPOLOGY } from '../../../test/fixtures/runs/good-run-plan.ts';
import { fakeLab } from '../../../test/support/hosts/fake-lab.ts';
import { controlPlanePodsByReadiness } from '../../domain/control-plane-pods.ts';
import type { HostPlan } from '../../domain/description.ts';
import { etcdEndpoints } from '../../domain/etcd-shell.ts';
import type { DescribedTopology } from '../../domain/topology/topology.ts';
import type { VrrpInstance } from '../../domain/vrrp.ts';
import type { Cluster, PodContainers, Replicas } from '../cluster.ts';
import { inspectSteadyState, createSteadyStatePoller } from './steady.ts';

describe('steady state', () => {
  const RUNNING_CONTAINER = 'a'.repeat(64);
  const RUNNING = ['kube-apiserver', 'kube-controller', 'kube-scheduler', 'keepalived'];

  /** The output of the script that inspects a host, whose kubelet has been running for 99 s. */
  const outputOf = (
    { address }: HostPlan,
    vip: string | undefined,
    processes: readonly string[],
    links = '',
  ): string =>
    `@@ neighbour
@@ links
2: eth0: <UP> mtu 1500 link/ether 02:42:0a:0a:66:5b brd ff:ff:ff:ff:ff:ff
@@ addresses
2: eth0    inet ${address}/23 brd 10.10.103.255 scope global eth0
${vip === undefined ? '' : `2: eth0    inet ${vip}/24 scope global eth0`}
@@ services
Id=kubelet.service
LoadState=loaded
ActiveState=active
UnitFileState=enabled
ExecMainStartTimestampMonotonic=1000000
@@ boot
1 (systemd) S 0
c77d1044
100.00 180.00
@@ clock
btime 1000
@@ processes
${processes.map((name, index) => `${index + 7} (${name}) S 1`).join('\n')}
@@ containers
${RUNNING_CONTAINER}
@@ etcd links
${links}
`;

  interface Seen {
    /** Default: the preferred one. */
    readonly holder?: string;
    readonly instances?: readonly VrrpInstance[];
    /** Host → the processes that still run there; default: all. */
    readonly running?: Readonly<Record<string, readonly string[]>>;
    /** Pod → whether it is Ready; default: all are. */
    readonly pods?: Readonly<Record<string, boolean>>;
    readonly containers?: readonly PodContainers[];
    /** Host → when its kubelet last reported; default: a second ago. */
    readonly leaseRenewedS?: Readonly<Record<string, number>>;
    /** Host → its lines of /proc/net/tcp. */
    readonly links?: Readonly<Record<string, string>>;
    readonly dns?: Replicas;
    /** The pods of a DaemonSet that installs a pod network, which should have one. */
    readonly networkPods?: readonly object[];
    /** Masters whose apiserver says so. */
    readonly notReady?: readonly string[];
  }

  const clusterWith = (topology: DescribedTopology, seen: Seen) => {
    const { holder = 'cp-1', instances = STACKED_INSTANCES, running = {}, pods = {} } = seen;
    const allPods = Object.fromEntries(
      controlPlanePodsByReadiness(topology, new Map()).notReady.map((pod) => [pod, true]),
    );
    const lab = fakeLab(topology);
    for (const plan of topology.hosts) {
      const vip = plan.name === holder ? topology.vip.address : undefined;
      lab.host(plan.name).when('sh -s', {
        stdout: outputOf(plan, vip, running[plan.name] ?? RUNNING, seen.links?.[plan.name]),
      });
    }
    lab.observer.when('sh -c', { stdout: '' });
    const names = topology.hosts.map(({ name }) => name);
    const cluster = {
      topology,
      testbed: lab,
      nodeStates: () => Promise.resolve({ ready: names, notReady: [] }),
      heartbeatsMs: () =>
        Promise.resolve(new Map(names.map((name) => [name, (seen.leaseRenewedS?.[name] ?? 1_099) * 1000]))),
      controlPlanePods: () =>
        Promise.resolve({
          ...controlPlanePodsByReadiness(topology, new Map(Object.entries({ ...allPods, ...pods }))),
          containers: seen.containers ?? [],
        }),
      request: (_: string, path: string) => {
        const spec = { hostNetwork: true, volumes: [{ hostPath: { path: '/etc/cni/net.d' } }] };
        const daemonSet = {
          metadata: { name: 'calico-node' },
          spec: { template: { spec } },
          status: { desiredNumberScheduled: 1 },
        };
        const items = seen.networkPods && (path.includes('/daemonsets') ? [daemonSet] : seen.networkPods);
        return Promise.resolve({ status: 200, body: JSON.stringify({ items }) });
      },
      dnsReplicas: () => Promise.resolve(seen.dns),
      etcdHealthy: () => Promise.resolve(etcdEndpoints(topology)),
      vrrpInstances: () => Promise.resolve(instances),
      mastersNotReady: () => Promise.resolve(seen.notReady ?? []),
      vipError: () => Promise.resolve(undefined),
    } as unknown as Cluster;
    return { cluster, lab };
  };

  /** Each call returns the first condition that does not hold, and the hosts that got a command. */
  const attemptsOn = (topology: DescribedTopology, seen: Seen) => {
    const { cluster, lab } = clusterWith(topology, seen);
    const next = createSteadyStatePoller(cluster);
    return async (): Promise<{ readonly missing: string; readonly asked: readonly string[] }> => {
      const attempt = await next();
      const asked = [...lab.hosts, lab.observer].filter(({ commands }) => commands.splice(0).length > 0);
      return {
        missing: 'missing' in attempt ? attempt.missing : 'steady',
        asked: asked.map(({ name }) => name),
      };
    };
  };

  const firstMissing = async (topology: DescribedTopology, seen: Seen): Promise<string> =>
    (await attemptsOn(topology, seen)()).missing;

  test('waits for the pods of the pod network, also if the API has not noticed their end', async () => {
    const pod = (status: string, id: string) => ({
      metadata: { name: 'calico-node-a' },
      spec: { nodeName: 'cp-2' },
      status: {
        conditions: [{ type: 'Ready', status }],
        containerStatuses: [{ containerID: `containerd://${id}` }],
      },
    });
    expect(await firstMissing(STACKED, { networkPods: [pod('True', RUNNING_CONTAINER)] })).toBe('steady');
    for (const networkPods of [[], [pod('False', RUNNING_CONTAINER)], [pod('True', 'ended')]])
      expect(await firstMissing(STACKED, { networkPods })).toContain(
        'pod network missing: no, not ready: calico-node',
      );
  });

  test('requires the VIP on the master that the live configuration prefers', async () => {
    expect(await firstMissing(STACKED, {})).toBe('steady');
    expect(await firstMissing(STACKED, { holder: 'cp-2' })).toContain('held by cp-2, expected cp-1');
  });

  test.each<[string, Partial<VrrpInstance>]>([
    ['no instance preempts', { preempt: false }],
    ['all priorities are equal', { priority: 100 }],
  ])('accepts the VIP on any master if %s', async (_, change) => {
    const instances = STACKED_INSTANCES.map((instance) => ({ ...instance, ...change }));
    expect(await firstMissing(STACKED, { instances, holder: 'cp-2' })).toBe('steady');
  });

  test('waits for an apiserver that is not ready, whatever its pod says', async () => {
    expect(await firstMissing(STACKED, { notReady: ['cp-2'] })).toBe(
      'every apiserver is ready: no, not on cp-2',
    );
  });

  test('lists masters without keepalived', async () => {
    const running = { 'cp-3': RUNNING.slice(0, 3) };
    expect(await firstMissing(STACKED, { running })).toBe('keepalived runs on every master: no, not on cp-3');
  });

  test('waits for kubelets that have not reached the API recently, and meanwhile inspects only one host', async () => {
    const leaseRenewedS = { 'cp-2': 1_079, 'cp-3': 1_079 };
    const attempt = attemptsOn(STACKED, { leaseRenewedS });
    const waiting = 'every kubelet reports to the API: no, waiting for';
    const hosts = STACKED.hosts.map(({ name }) => name);
    const everyone = [...hosts, STACKED.observer.name];
    expect(await attempt()).toEqual({ missing: `${waiting} cp-2, cp-3`, asked: hosts });
    expect(await attempt()).toEqual({ missing: `${waiting} cp-2`, asked: ['cp-2'] });
    leaseRenewedS['cp-2'] = 1_099;
    expect(await attempt()).toEqual({ missing: `${waiting} cp-3`, asked: everyone });
    expect(await attempt()).toEqual({ missing: `${waiting} cp-3`, asked: ['cp-3'] });
    leaseRenewedS['cp-3'] = 1_099;
    expect(await attempt()).toEqual({ missing: 'steady', asked: everyone });
  });

  test('while the VIP has yet to return, inspects only the hosts that can hold it', async () => {
    const attempt = attemptsOn(STACKED, { holder: 'cp-2' });
    await attempt();
    expect((await attempt()).asked).toEqual(['cp-1', 'cp-2', 'cp-3']);
  });

  test.each([
    ['01 00000000:00000000 02:000005A1 00000000', 'yes'],
    ['01 0000002E:00000000 01:00000014 00000000', 'yes'],
    ['01 00000F3A:00000000 01:00000B12 00000008', 'no, messages are stuck on cp-2'],
    ['01 00000F3A:00000000 04:00000B12 00000000', 'no, messages are stuck on cp-2'],
    // etcd has closed it.
    ['04 00000F3A:00000000 01:00000B12 00000008', 'not checked, no connection on port 2380 on cp-2'],
  ])('with the connection %s, etcd members reach each other: %s', async (state, answer) => {
    const [between, idle] = [
      '  12: 5C660A0A:094C 5B660A0A:D2F4',
      '01 00000000:00000000 02:000005A1 00000000',
    ];
    const links = {
      'cp-1': `${between} ${idle}`,
      'cp-2': `${between} ${state}`,
      'cp-3': `${between} ${idle}`,
    };
    const { findings } = await inspectSteadyState(clusterWith(STACKED, { links }).cluster);
    expect(findings).toContain(`etcd members reach each other: ${answer}`);
  });

  test('does not wait for members of etcd between which the path is closed', async () => {
    const what = 'the etcd members on cp-2 and cp-3 cannot reach each other';
    const defect = { id: 'path-between-members', severity: 'weakness', where: 'cp-3', what } as const;
    const defects = [{ ...defect, proof: '', consequence: '', remedy: '' }];
    const topology = { ...STACKED, cluster: { ...STACKED.cluster, defects } };
    const links = { 'cp-2': '  12: 5C660A0A:094C 5D660A0A:D2F4 01 00000F3A:00000000 01:00000B12 00000008' };
    const { ok, findings } = await inspectSteadyState(clusterWith(topology, { links }).cluster);
    expect(findings).toContain(`etcd members reach each other: not checked, ${what}`);
    expect(ok).toBe(true);
  });

  test('does not wait for a connection of etcd from the VIP, which its former holder keeps for minutes', async () => {
    const topology = { ...STACKED, vip: { address: '10.10.102.21', prefixLength: 24 } };
    const links = { 'cp-2': '  12: 15660A0A:E0FC 5B660A0A:094C 01 0000006E:00000000 04:000006A4 00000000' };
    expect(await firstMissing(topology, { links })).toBe('steady');
  });

  test('while DNS lacks a pod, runs no command on any host', async () => {
    expect(await attemptsOn(STACKED, { dns: { wanted: 2, available: 1 } })()).toEqual({
      missing: 'no pod of kube-dns missing: no, 1 of 2 available',
      asked: [],
    });
  });

  test('lists control-plane pods that are missing or not Ready', async () => {
    const pods = { 'kube-system/kube-apiserver-cp-2': false, 'kube-system/kube-scheduler-cp-3': false };
    expect(await firstMissing(BALANCED, { pods })).toBe(
      'control-plane pods of every master Ready: no, not Ready: ' +
        'kube-system/kube-apiserver-cp-2, kube-system/kube-scheduler-cp-3',
    );
    expect(controlPlanePodsByReadiness(TOPOLOGY, new Map()).notReady).toHaveLength(9);
  });

  test('lists control-plane pods that the API still shows as Ready after their containers have ended', async () => {
    const schedulers = (second: string): readonly PodContainers[] =>
      Object.entries({ 'cp-1': RUNNING_CONTAINER, 'cp-2': second, 'cp-3': RUNNING_CONTAINER }).map(
        ([host, id]) => ({ pod: `kube-system/kube-scheduler-${host}`, host, ids: [id] }),
      );
    const containers = schedulers(RUNNING_CONTAINER);
    const pods = Object.fromEntries(containers.map(({ pod }) => [pod, true]));
    expect(await firstMissing(STACKED, { pods, containers })).toBe('steady');
    const attempt = attemptsOn(STACKED, { pods, containers: schedulers('b'.repeat(64)) });
    const missing = 'control-plane processes run: no, ended: kube-system/kube-scheduler-cp-2';
    expect(await attempt()).toMatchObject({ missing });
    expect(await attempt()).toEqual({ missing, asked: ['cp-2'] });
  });
});
