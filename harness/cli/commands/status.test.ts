// Partly or fully unreachable labs. For a healthy lab, see test/night/clusters.
import { describe, expect, it } from 'vitest';
import { FakeHost } from '../../../test/support/hosts/fake-host.ts';
import { loadTopology } from '../../config/read-topology.ts';
import type { Power, PowerState } from '../../hosts/host.ts';
import type { Testbed } from '../../hosts/provider.ts';
import type { TestbedDescriptor } from '../../domain/description.ts';
import { readTestbedStatus, type TestbedStatus, renderStatus } from './status.ts';

const { topology } = loadTopology();
const descriptor: TestbedDescriptor = {
  provider: 'containers',
  runId: '20261123-064501-9f3a',
  instance: 0,
  createdAt: '2026-11-23T06:45:01.000Z',
  topology,
};
const ON: readonly string[] = ['10-10-102-92.master', '10-10-103-96.node', 'observer'];

/** master2 holds the VIP; hosts that are not in ON are powered off. */
function halfDownLab(): Testbed {
  const hosts = topology.hosts.map(({ name, address }) => {
    const host = new FakeHost(name, address);
    if (name === '10-10-102-92.master') {
      host.when('ip -4', { stdout: '2: eth0    inet 10.10.102.21/24 scope global secondary eth0' });
    }
    return host;
  });
  const observer = new FakeHost('observer', topology.observer.address);
  const power = (name: string): Power => {
    const state: PowerState = ON.includes(name) ? 'on' : 'off';
    const nothing = (): Promise<void> => Promise.resolve();
    const switches = { off: nothing, on: nothing, shutDown: nothing, reboot: nothing };
    return { ...switches, freeze: nothing, thaw: nothing, state: () => Promise.resolve(state) };
  };
  const watchdog = { arm: () => Promise.resolve(), disarm: () => Promise.resolve() };
  const host = (name: string): FakeHost => [...hosts, observer].find((one) => one.name === name) ?? observer;
  return { descriptor, hosts, observer, host, power, watchdog };
}

describe('the status of a lab', () => {
  it('that is partly down shows the known values, and the reason for the unknown ones', async () => {
    const status = await readTestbedStatus({ descriptor, attach: () => Promise.resolve(halfDownLab()) });
    expect(status).toMatchObject({
      run: '20261123-064501-9f3a',
      instance: 0,
      topology: 'reference',
      vip: { address: '10.10.102.21', holders: ['10-10-102-92.master'] },
      nodes: { unknown: expect.stringMatching(/./) as string },
      etcd: { unknown: expect.stringMatching(/./) as string },
    });
    expect(status.hosts.map(({ name, power }) => [name, power])).toEqual([
      ['10-10-102-91.master', 'off'],
      ['10-10-102-92.master', 'on'],
      ['10-10-102-93.master', 'off'],
      ['10-10-103-96.node', 'on'],
      ['10-10-103-97.node', 'off'],
      ['observer', 'on'],
    ]);
    const text = renderStatus([status]);
    expect(text).toContain('10-10-102-91.master  10.10.102.91     off  master\n');
    expect(text).toContain('VIP 10.10.102.21: held by 10-10-102-92.master\n');
    expect(text).toMatch(/nodes: unknown \(./);
  });

  it('that is unreachable shows its ID and the reason', async () => {
    const status = await readTestbedStatus({
      descriptor,
      attach: () => Promise.reject(new Error('observer missing')),
    });
    expect(status).toMatchObject({ hosts: [], nodes: { unknown: 'observer missing' } });
    expect(renderStatus([status])).toContain('etcd: unknown (observer missing)\n');
  });
});

describe('status in words', () => {
  const whole: TestbedStatus = {
    run: 'r',
    provider: 'containers',
    instance: 1,
    topology: 'reference',
    createdAt: '2026-11-23T06:45:01.000Z',
    hosts: [],
    vip: { address: '10.10.102.21', holders: ['m1', 'm3'] },
    nodes: { ready: ['m1', 'm2'], notReady: ['m3'] },
    etcd: [
      { name: 'etcd01', host: 'n1', healthy: true },
      { name: 'etcd02', host: 'n2', healthy: false },
    ],
  };

  it('shows two VIP holders, nodes that are not Ready and unhealthy etcd members', () => {
    const text = renderStatus([whole]);
    expect(text).toContain('held by m1 AND m3');
    expect(text).toContain('2 of 3 Ready; not Ready: m3');
    expect(text).toContain('etcd01 on n1 healthy, etcd02 on n2 NOT healthy');
  });

  it('misses no holder in a lab without a VIP', () => {
    const text = renderStatus([{ ...whole, vip: { address: '127.0.0.1', holders: [], isFixed: true } }]);
    expect(text).toContain('endpoint 127.0.0.1: no VIP');
  });

  it('reports a VIP without holder', () => {
    expect(renderStatus([{ ...whole, vip: { ...whole.vip, holders: [] } }])).toContain(
      'not held by any reachable control-plane node',
    );
  });
});
