// The order of steps for faults that a host cannot undo itself. Tests of watchdogs and power control are in harness/hosts.
import { PassThrough } from 'node:stream';
import { describe, expect, test } from 'vitest';
import { TOPOLOGY } from '../../../test/fixtures/runs/good-run-plan.ts';
import { FakeHost } from '../../../test/support/hosts/fake-host.ts';
import type { HostPlan } from '../../domain/description.ts';
import type { Power } from '../../hosts/host.ts';
import type { Testbed } from '../../hosts/provider.ts';
import type { FaultCall, InjectionResult } from '../fault.ts';
import { freeze } from '../machine/freeze.ts';
import { powerOff } from '../machine/power-off.ts';
import { reboot } from '../machine/reboot.ts';

const TARGETS = ['10-10-102-91.master', '10-10-102-92.master'];

/** A lab that records the operations on it. */
function recordedCall(params: FaultCall['params'] = {}): { call: FaultCall; actions: string[] } {
  const actions: string[] = [];
  const note = (action: string): Promise<void> => {
    actions.push(action);
    return Promise.resolve();
  };
  const power = (name: string): Power => {
    const recordAs = (what: string) => () => note(`${what} ${name}`);
    return {
      off: recordAs('off'),
      on: recordAs('on'),
      shutDown: recordAs('shut down'),
      freeze: recordAs('freeze'),
      thaw: recordAs('thaw'),
      state: () => Promise.resolve('off'),
    };
  };
  const hosts = TOPOLOGY.hosts.map(({ name, address }) =>
    new FakeHost(name, address).when('rm -f /run/holdfast-', {}),
  );
  const lab: Testbed = {
    descriptor: {
      provider: 'fake',
      runId: 'run',
      instance: 0,
      createdAt: '2026-11-23T06:45:01.000Z',
      topology: TOPOLOGY,
    },
    hosts,
    observer: new FakeHost('observer'),
    host: (name) => hosts.find((host) => host.name === name) ?? new FakeHost(name),
    power,
    watchdog: {
      arm: (id, names, limitMs) => note(`arm ${id} ${names.length} ${limitMs}`),
      disarm: (id) => note(`disarm ${id}`),
    },
  };
  const call = { testbed: lab, topology: TOPOLOGY, targets: TARGETS, params, id: 'fault-1', limitMs: 30_000 };
  return { call, actions };
}

describe.each([
  ['power-off', powerOff, {}, 'off', 'on'],
  ['freeze', freeze, {}, 'freeze', 'thaw'],
  ['reboot, orderly', reboot, { how: 'orderly' }, 'shut down', 'on'],
  ['reboot, reset', reboot, { how: 'reset' }, 'off', 'on'],
] as const)('%s', (_, fault, params, action, undoAction) => {
  test('arms one watchdog first, then affects all targets at once', async () => {
    const { call, actions } = recordedCall(params);
    await fault.inject(call);
    expect(actions.slice(0, 3)).toEqual([
      'arm fault-1 2 30000',
      ...TARGETS.map((host) => `${action} ${host}`),
    ]);
  });

  test('disarms the watchdog only when every host is back', async () => {
    const { call, actions } = recordedCall(params);
    await fault.heal(call);
    expect(actions).toEqual([...TARGETS.map((host) => `${undoAction} ${host}`), 'disarm fault-1']);
  });

  test('keeps the watchdog armed if a host does not come back', async () => {
    const { call, actions } = recordedCall(params);
    const broken = {
      ...call.testbed,
      power: (name: string) => ({ ...call.testbed.power(name), [undoAction]: fails }),
    };
    await expect(fault.heal({ ...call, testbed: broken })).rejects.toThrow('no answer');
    expect(actions).toEqual([]);
  });
});

describe('the silence after a power cut', () => {
  const [target = ''] = TARGETS;

  function cut(closes: boolean, plan: Partial<HostPlan> = {}): Promise<InjectionResult> {
    const { call } = recordedCall();
    const connection = new PassThrough();
    const off = (): Promise<void> => Promise.resolve(void (closes && connection.end()));
    const observer = Object.assign(new FakeHost('observer'), { dial: () => Promise.resolve(connection) });
    const testbed = {
      ...call.testbed,
      observer,
      power: (name: string) => ({ ...call.testbed.power(name), off }),
    };
    const topology = { ...TOPOLOGY, hosts: TOPOLOGY.hosts.map((host) => ({ ...host, ...plan })) };
    return powerOff.inject({ ...call, testbed, topology, targets: [target] });
  }

  test.each([true, false])('is evidence (the host closes a connection: %s)', async (closes) => {
    expect(await cut(closes)).toMatchObject({ evidence: [{ holds: !closes }], caveats: [] });
  });

  test("is only a caveat if the user's own command breaks it", async () => {
    expect(await cut(true, { power: { off: 'stop', on: 'start' } })).toMatchObject({
      evidence: [],
      caveats: [expect.stringContaining(`power.off of ${target} is gentler than a power cut`)],
    });
  });

  test('is not checked if the host accepts no connection', async () => {
    expect(await powerOff.inject({ ...recordedCall().call, targets: [target] })).toMatchObject({
      evidence: [],
      caveats: [expect.stringContaining(`the silence of ${target} was not checked`)],
    });
  });
});

function fails(): Promise<void> {
  return Promise.reject(new Error('no answer'));
}
