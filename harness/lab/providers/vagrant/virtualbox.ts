// Controls VirtualBox through VBoxManage. This code follows the VirtualBox manual, and has not been tested with a real VirtualBox.
import type { PowerCommand } from '../../../hosts/guest-power.ts';
import { type PowerState, shellQuote } from '../../../hosts/host.ts';
import { hasProgram, type LocalRunOptions, runLocal } from '../../../hosts/local.ts';
import { CommandError, EnvironmentError } from '../../../util/errors.ts';
import { machineNotFoundError, type Hypervisor } from './hypervisor.ts';

const SNAPSHOT_TIMEOUT_MS = 180_000;
/** The number of the network adapter that is on the lab network. Vagrant itself uses adapter 1. */
const LAB_ADAPTER_NUMBER = 2;

const POWER_STATE_BY_VM_STATE: Readonly<Record<string, PowerState>> = {
  running: 'on',
  starting: 'on',
  stopping: 'on',
  restoring: 'on',
  paused: 'frozen',
  poweroff: 'off',
  aborted: 'off',
  saved: 'off',
};

const VBOXMANAGE_POWER_COMMANDS: Readonly<Record<PowerCommand, (machine: string) => readonly string[]>> = {
  cut: (machine) => ['controlvm', machine, 'poweroff'],
  start: (machine) => ['startvm', machine, '--type', 'headless'],
  pause: (machine) => ['controlvm', machine, 'pause'],
  resume: (machine) => ['controlvm', machine, 'resume'],
};

export const virtualbox: Hypervisor = {
  name: 'virtualbox',

  async unavailable() {
    if (!(await hasProgram('VBoxManage'))) return 'VirtualBox is not installed (no VBoxManage)';
    try {
      // Without its kernel modules, VBoxManage prints a warning but still exits with 0.
      const output = await runVBoxManage(['--version'], { timeoutMs: 15_000 });
      const warning = output.split('\n').find((line) => line.startsWith('WARNING:'));
      return warning === undefined ? undefined : `VirtualBox does not work: ${warning.slice(9)}`;
    } catch (thrown) {
      if (thrown instanceof CommandError) return `VirtualBox does not respond: ${thrown.message}`;
      throw thrown;
    }
  },

  async state(machine) {
    const info = await runVBoxManage(['showvminfo', machine, '--machinereadable']);
    const reported = /^VMState="([^"]+)"$/m.exec(info)?.[1] ?? 'nothing';
    const state = POWER_STATE_BY_VM_STATE[reported];
    if (state) return state;
    throw new EnvironmentError(`VirtualBox reports an unknown state of machine ${machine}: "${reported}"`);
  },

  async control(machine, command) {
    await runVBoxManage(VBOXMANAGE_POWER_COMMANDS[command](machine));
  },

  async plug(machine, network, link) {
    const info = await runVBoxManage(['showvminfo', machine, '--machinereadable']);
    if (!info.includes(`intnet${LAB_ADAPTER_NUMBER}="${network}"`)) {
      throw new EnvironmentError(`machine ${machine} has no interface on network ${network}`);
    }
    await runVBoxManage([
      'controlvm',
      machine,
      `setlinkstate${LAB_ADAPTER_NUMBER}`,
      link === 'up' ? 'on' : 'off',
    ]);
  },

  async snapshot(machine, label) {
    const list = await runVBoxManage(['snapshot', machine, 'list', '--machinereadable'], {
      acceptExitCodes: [0, 1],
    });
    if (list.includes(`="${label}"`)) await runVBoxManage(['snapshot', machine, 'delete', label]);
    await runVBoxManage(['snapshot', machine, 'take', label, '--live'], { timeoutMs: SNAPSHOT_TIMEOUT_MS });
  },

  /** VirtualBox restores a snapshot only while the machine is off. The machine then starts with the saved memory. */
  async restore(machine, label) {
    if ((await virtualbox.state(machine)) !== 'off') await virtualbox.control(machine, 'cut');
    await runVBoxManage(['snapshot', machine, 'restore', label], { timeoutMs: SNAPSHOT_TIMEOUT_MS });
    await virtualbox.control(machine, 'start');
  },

  startCommand(machine) {
    const ask = (argv: readonly string[]): string => shellQuote(['VBoxManage', ...argv]);
    const isOn = `${ask(['showvminfo', machine, '--machinereadable'])} | grep -q '^VMState="running"'`;
    return `${isOn} || ${ask(VBOXMANAGE_POWER_COMMANDS.resume(machine))} || ${ask(VBOXMANAGE_POWER_COMMANDS.start(machine))}`;
  },

  /** Only machines need to be removed, because VirtualBox deletes an internal network together with its last machine. */
  async sweep(network) {
    const list = await runVBoxManage(['list', 'vms']);
    const machines = [...list.matchAll(/^"([^"]+)"/gm)].flatMap(([, name = '']) =>
      name.startsWith(`${network}-`) ? [name] : [],
    );
    for (const machine of machines) {
      if ((await virtualbox.state(machine)) !== 'off') await virtualbox.control(machine, 'cut');
      await runVBoxManage(['unregistervm', machine, '--delete']);
    }
    return machines.map((machine) => `machine ${machine}`);
  },
};

async function runVBoxManage(argv: readonly string[], options: LocalRunOptions = {}): Promise<string> {
  try {
    return (await runLocal(['VBoxManage', ...argv], options)).stdout;
  } catch (thrown) {
    const isGone =
      thrown instanceof CommandError && thrown.failure.stderr.includes('VBOX_E_OBJECT_NOT_FOUND');
    throw isGone ? machineNotFoundError(argv[1] ?? '', thrown) : thrown;
  }
}
