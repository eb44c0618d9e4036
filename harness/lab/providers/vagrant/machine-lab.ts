// A lab of virtual machines, reached over SSH and controlled through the hypervisor.
import { join } from 'node:path';
import type { Host } from '../../../hosts/host.ts';
import type { Testbed } from '../../../hosts/provider.ts';
import type { TestbedDescriptor, SshSettings } from '../../../domain/description.ts';
import { type DescribedTopology, requireDescribedTopology } from '../../../domain/topology/topology.ts';
import { setTimeoutScale } from '../../../util/timeout-scale.ts';
import { waitFor } from '../../../util/wait.ts';
import { networkName } from '../containers/labels.ts';
import { CommandPower } from '../inventory/command-power.ts';
import { createSshHosts, sshTestbed } from '../inventory/ssh-hosts.ts';
import type { Hypervisor } from './hypervisor.ts';
import { VirtualMachinePower } from './machine-power.ts';

/** A testbed of virtual machines, with extra operations that containers do not support. */
export interface VirtualMachineLab extends Testbed {
  /** All virtual machines: the hosts, and also the observer unless holdfast's own machine is the observer. */
  readonly machines: readonly Host[];
  /** Plugs or unplugs the cable of a host's interface on the lab network. */
  plug(host: string, link: 'up' | 'down'): Promise<void>;
  /** Saves memory and disk of all machines while they are paused. Replaces a snapshot with the same label. */
  snapshot(label: string): Promise<void>;
  /** Restores all machines from a snapshot. They continue to run without a boot. */
  restore(label: string): Promise<void>;
}

/** The file in the lab's folder that holds the output of `vagrant ssh-config`. */
export const SSH_CONFIG_FILE = 'ssh_config';

/** @param folder the lab's folder on this machine */
export function createVirtualMachineLab(
  descriptor: TestbedDescriptor,
  hypervisor: Hypervisor,
  folder: string,
): VirtualMachineLab {
  const { topology, runId } = descriptor;
  setTimeoutScale(topology.slowness ?? 1);
  const isLocal = topology.observer.local === true;
  const machineOf = ({ name }: Host): string => `${networkName(runId)}-${name}`;
  // The lab's records are kept on this machine, because restoring a snapshot would revert them on a virtual machine.
  const lab = sshTestbed(
    descriptor,
    createSshHosts(withVagrantSshConfig(requireDescribedTopology(topology), join(folder, SSH_CONFIG_FILE))),
    join(folder, 'notes'),
    (host) =>
      isLocal && host.name === topology.observer.name
        ? new CommandPower(host, undefined)
        : new VirtualMachinePower(hypervisor, machineOf(host), host),
  );
  const machines = isLocal ? lab.hosts : [...lab.hosts, lab.observer];
  const onAll = async (operation: (host: Host) => Promise<void>): Promise<void> => {
    await Promise.all(machines.map(operation));
  };
  return {
    ...lab,
    machines,
    plug: (name, link) => hypervisor.plug(machineOf(lab.host(name)), networkName(runId), link),
    snapshot: async (label) => {
      await onAll(({ name }) => lab.power(name).freeze());
      try {
        await onAll((host) => hypervisor.snapshot(machineOf(host), label));
      } finally {
        await onAll(({ name }) => lab.power(name).thaw());
      }
    },
    restore: async (label) => {
      await onAll((host) => hypervisor.restore(machineOf(host), label));
      // After a restore, SSH connections that were opened since the snapshot are dead, and the machines' clocks are behind.
      lab.close();
      await onAll(setClock);
    },
  };
}

/** Adds the SSH settings from Vagrant to a topology. */
export function withVagrantSshConfig(topology: DescribedTopology, config: string): DescribedTopology {
  const ssh: SshSettings = { config, sudo: true };
  return {
    ...topology,
    hosts: topology.hosts.map((plan) => ({ ...plan, ssh })),
    observer: { ...topology.observer, ssh },
  };
}

const CLOCK_TIMEOUT_MS = 60_000;
const RESPONSE_TIMEOUT_MS = 10_000;

/** Sets the host's clock to the current time. It first waits for the host, because a restored machine is not reachable immediately. */
async function setClock(host: Host): Promise<void> {
  await waitFor(`${host.name} to respond`, { timeoutMs: CLOCK_TIMEOUT_MS, intervalMs: 200 }, async () => ({
    done: await host.run(['true'], { timeoutMs: RESPONSE_TIMEOUT_MS }),
  }));
  const seconds = (Date.now() / 1000).toFixed(3);
  await host.run(['date', '--utc', '--set', `@${seconds}`], { timeoutMs: CLOCK_TIMEOUT_MS });
}
