// Hypervisor operations that Vagrant does not support, such as power cuts and unplugged cables.
import type { PowerCommand } from '../../../hosts/guest-power.ts';
import type { PowerState } from '../../../hosts/host.ts';
import { EnvironmentError } from '../../../util/errors.ts';
import type { HypervisorName } from './settings.ts';

/** The operations of a hypervisor. Each `machine` parameter is the name that the machine has in the hypervisor. */
export interface Hypervisor {
  readonly name: HypervisorName;
  /** Returns the reason why the hypervisor cannot be used on this machine, or undefined if it can. */
  unavailable(): Promise<string | undefined>;
  state(machine: string): Promise<PowerState>;
  /** Sends a power command to a machine. The command may fail if the machine is already in the target state. */
  control(machine: string, command: PowerCommand): Promise<void>;
  /** Plugs or unplugs the cable of the machine's interface on a network. */
  plug(machine: string, network: string, link: 'up' | 'down'): Promise<void>;
  /** Saves a machine's memory and disk, replacing any snapshot with the same label. */
  snapshot(machine: string, label: string): Promise<void>;
  restore(machine: string, label: string): Promise<void>;
  /** Returns an idempotent shell command that starts or resumes a machine. */
  startCommand(machine: string): string;
  /**
   * Removes the machines, disks and networks of a lab that Vagrant left behind. They are found by name, which starts with the name of the
   * lab network and a dash.
   * @returns descriptions of what was removed
   */
  sweep(network: string): Promise<readonly string[]>;
}

export function machineNotFoundError(machine: string, cause: unknown): EnvironmentError {
  return new EnvironmentError(`machine ${machine} no longer exists`, {
    cause,
    hint: 'recreate the lab: holdfast down, then holdfast up',
  });
}
