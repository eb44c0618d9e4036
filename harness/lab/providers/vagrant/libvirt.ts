// Controls libvirt through virsh. libvirt calls a machine a "domain", and a power cut "destroy", although the disk is kept.
import type { PowerCommand } from '../../../hosts/guest-power.ts';
import { type PowerState, shellQuote } from '../../../hosts/host.ts';
import { hasProgram, type LocalRunOptions, runLocal } from '../../../hosts/local.ts';
import { CommandError, EnvironmentError } from '../../../util/errors.ts';
import { machineNotFoundError, type Hypervisor } from './hypervisor.ts';

const LIBVIRT_URI = 'qemu:///system';
/** The timeout is long because a snapshot writes the machine's memory to a disk that may be slow. */
const SNAPSHOT_TIMEOUT_MS = 180_000;

const POWER_STATE_BY_DOMAIN_STATE: Readonly<Record<string, PowerState>> = {
  running: 'on',
  idle: 'on',
  'in shutdown': 'on',
  paused: 'frozen',
  pmsuspended: 'frozen',
  'shut off': 'off',
  crashed: 'off',
};

const VIRSH_POWER_COMMANDS: Readonly<Record<PowerCommand, string>> = {
  cut: 'destroy',
  start: 'start',
  pause: 'suspend',
  resume: 'resume',
};

export const libvirt: Hypervisor = {
  name: 'libvirt',

  async unavailable() {
    if (!(await hasProgram('virsh'))) return 'libvirt is not installed (no virsh)';
    if (!(await hasProgram('qemu-system-x86_64'))) return 'QEMU is not installed (no qemu-system-x86_64)';
    try {
      await virsh(['version'], { timeoutMs: 15_000 });
      return undefined;
    } catch (thrown) {
      if (!(thrown instanceof CommandError)) throw thrown;
      const output = (thrown.failure.stderr.trim().split('\n').at(-1) ?? '').replace(/^error: /, '');
      return `libvirt does not respond at ${LIBVIRT_URI}: ${output || thrown.message}`;
    }
  },

  async state(machine) {
    const output = (await virsh(['domstate', machine])).trim();
    const state = POWER_STATE_BY_DOMAIN_STATE[output];
    if (state) return state;
    throw new EnvironmentError(`libvirt reports an unknown state of machine ${machine}: "${output}"`);
  },

  async control(machine, command) {
    await virsh([VIRSH_POWER_COMMANDS[command], machine]);
  },

  async plug(machine, network, link) {
    const interfaces = parseInterfaces(await virsh(['domiflist', machine]));
    const found = interfaces.find((one) => one.source === network);
    if (!found) throw new EnvironmentError(`machine ${machine} has no interface on network ${network}`);
    await virsh(['domif-setlink', machine, found.mac, link]);
  },

  async snapshot(machine, label) {
    const earlier = await listMatchingNames(['snapshot-list', machine, '--name'], (name) => name === label);
    for (const name of earlier) await virsh(['snapshot-delete', machine, name]);
    await virsh(['snapshot-create-as', machine, label], { timeoutMs: SNAPSHOT_TIMEOUT_MS });
  },

  async restore(machine, label) {
    await virsh(['snapshot-revert', machine, label, '--running', '--force'], {
      timeoutMs: SNAPSHOT_TIMEOUT_MS,
    });
  },

  startCommand(machine) {
    const ask = (...words: readonly string[]): string =>
      shellQuote(['virsh', '-c', LIBVIRT_URI, ...words, machine]);
    return `${ask('domstate')} | grep -qx running || ${ask('resume')} || ${ask('start')}`;
  },

  async sweep(network) {
    const removed: string[] = [];
    for (const machine of await listMatchingNames(['list', '--all', '--name'], (name) =>
      name.startsWith(`${network}-`),
    )) {
      if ((await libvirt.state(machine)) !== 'off') await libvirt.control(machine, 'cut');
      await virsh(['undefine', machine, '--remove-all-storage', '--snapshots-metadata', '--managed-save']);
      removed.push(`machine ${machine}`);
    }
    for (const pool of await listMatchingNames(['pool-list', '--name'], () => true)) {
      const volumes = parseVolumes(await virsh(['vol-list', pool]));
      for (const volume of volumes.filter((name) => name.startsWith(`${network}-`))) {
        await virsh(['vol-delete', '--pool', pool, volume]);
        removed.push(`disk ${volume}`);
      }
    }
    const ofLab = (name: string): boolean => name === network || name.startsWith(`${network}-`);
    for (const name of await listMatchingNames(['net-list', '--all', '--name'], ofLab)) {
      await virsh(['net-destroy', name], { acceptExitCodes: [0, 1] });
      await virsh(['net-undefine', name]);
      removed.push(`network ${name}`);
    }
    return removed;
  },
};

interface DomainInterface {
  readonly source: string;
  readonly mac: string;
}

/** Parses `virsh domiflist`, with the columns Interface, Type, Source, Model, MAC. */
export function parseInterfaces(text: string): readonly DomainInterface[] {
  return text.split('\n').flatMap((line) => {
    const [, , source = '', , mac = ''] = line.trim().split(/\s+/);
    return /^([0-9a-f]{2}:){5}[0-9a-f]{2}$/i.test(mac) ? [{ source, mac }] : [];
  });
}

/** Parses the output of `virsh … --name`. Lines are trimmed because virsh pads the names of pools. */
export function parseVirshNames(text: string): readonly string[] {
  return text
    .split('\n')
    .map((line) => line.trim())
    .filter((name) => name !== '');
}

/** Parses `virsh vol-list`, with the columns Name and Path. */
function parseVolumes(text: string): readonly string[] {
  return text.split('\n').flatMap((line) => {
    const [name = '', path = ''] = line.trim().split(/\s+/);
    return path.startsWith('/') ? [name] : [];
  });
}

async function listMatchingNames(
  argv: readonly string[],
  wanted: (name: string) => boolean,
): Promise<readonly string[]> {
  return parseVirshNames(await virsh(argv)).filter(wanted);
}

async function virsh(argv: readonly string[], options: LocalRunOptions = {}): Promise<string> {
  // The C locale keeps virsh's output in English, so that it can be parsed.
  const env = { LC_ALL: 'C' };
  try {
    return (await runLocal(['virsh', '--quiet', '--connect', LIBVIRT_URI, ...argv], { ...options, env }))
      .stdout;
  } catch (thrown) {
    const isGone = thrown instanceof CommandError && /failed to get domain/i.test(thrown.failure.stderr);
    throw isGone ? machineNotFoundError(argv[1] ?? '', thrown) : thrown;
  }
}
