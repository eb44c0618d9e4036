// An in-memory lab for unit tests.
import type { Power, PowerState } from '../../../harness/hosts/host.ts';
import type { Testbed } from '../../../harness/hosts/provider.ts';
import type { DescribedTopology } from '../../../harness/domain/topology/topology.ts';
import { FakeHost } from './fake-host.ts';

export interface FakeLab extends Testbed {
  readonly hosts: readonly FakeHost[];
  readonly observer: FakeHost;
  host(name: string): FakeHost;
  /** Hosts that are not listed are on. */
  readonly powerStates: Map<string, PowerState>;
  /** Ids of the faults with an armed watchdog. */
  readonly armed: Set<string>;
}

export function fakeLab(topology: DescribedTopology): FakeLab {
  const hosts = topology.hosts.map(({ name, address }) => new FakeHost(name, address));
  const observer = new FakeHost(topology.observer.name, topology.observer.address);
  const powerStates = new Map<string, PowerState>();
  const armed = new Set<string>();
  const power = (name: string): Power => {
    const turn = (state: PowerState) => (): Promise<void> =>
      Promise.resolve(void powerStates.set(name, state));
    const [on, off] = [turn('on'), turn('off')];
    const state = (): Promise<PowerState> => Promise.resolve(powerStates.get(name) ?? 'on');
    return { off, on, shutDown: off, freeze: turn('frozen'), thaw: on, state };
  };
  return {
    descriptor: {
      provider: 'fake',
      runId: 'lab',
      instance: 0,
      createdAt: '2026-11-23T06:45:01.000Z',
      topology,
    },
    hosts,
    observer,
    host: (name) => hosts.find((one) => one.name === name) ?? observer,
    power,
    watchdog: {
      arm: (id) => Promise.resolve(void armed.add(id)),
      disarm: (id) => Promise.resolve(void armed.delete(id)),
    },
    powerStates,
    armed,
  };
}
