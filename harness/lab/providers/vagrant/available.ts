// Chooses the hypervisor for a lab.
import { existsSync } from 'node:fs';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ANY_EXIT_CODE } from '../../../hosts/host.ts';
import { runLocal } from '../../../hosts/local.ts';
import { vagrantPlugins } from './command.ts';
import type { Hypervisor } from './hypervisor.ts';
import { libvirt } from './libvirt.ts';
import type { HypervisorName, LibvirtDriver } from './settings.ts';
import { virtualbox } from './virtualbox.ts';

/** Replaced in tests. */
export interface Surroundings {
  vagrantPlugins(): Promise<readonly string[] | undefined>;
  readonly hypervisors: Readonly<Record<HypervisorName, Hypervisor>>;
}

const PLUGIN = 'vagrant-libvirt';
const KVM_TIMEOUT_MS = 10_000;

export function thisMachine(): Surroundings {
  return { vagrantPlugins, hypervisors: { libvirt, virtualbox } };
}

type Choice = { readonly hypervisor: Hypervisor } | { readonly reason: string };

/** @param asked the hypervisor that the user has set; default: the first available one, starting with libvirt */
export async function chooseHypervisor(
  asked: HypervisorName | undefined,
  surroundings: Surroundings = thisMachine(),
): Promise<Choice> {
  const plugins = await surroundings.vagrantPlugins();
  if (!plugins) return { reason: 'Vagrant is not installed' };
  const reasons: string[] = [];
  for (const name of asked ? [asked] : (['libvirt', 'virtualbox'] as const)) {
    const hypervisor = surroundings.hypervisors[name];
    const reason =
      name === 'libvirt' && !plugins.includes(PLUGIN)
        ? `the Vagrant plugin ${PLUGIN} is not installed`
        : await hypervisor.unavailable();
    if (reason === undefined) return { hypervisor };
    reasons.push(reason);
  }
  return { reason: reasons.join('; ') };
}

/**
 * Uses hardware virtualisation if it works, else emulation. The existence of /dev/kvm is not enough: in a virtual machine it may
 * lack required features. So a tiny guest is started on QEMU's most basic CPU, without AMD's virtualisation, which Ubuntu adds to it.
 */
export async function libvirtDriver(): Promise<LibvirtDriver> {
  if (!existsSync('/dev/kvm')) return 'qemu';
  const folder = await mkdtemp(join(tmpdir(), 'holdfast-kvm-'));
  try {
    const disk = join(folder, 'disk');
    await writeFile(disk, bootSector());
    const { exitCode } = await runLocal(
      [
        ...['qemu-system-x86_64', '-machine', 'pc,accel=kvm', '-cpu', 'qemu64,-svm,enforce', '-m', '16'],
        ...['-display', 'none', '-nodefaults', '-no-reboot', '-drive', `file=${disk},format=raw,if=ide`],
        ...['-device', `isa-debug-exit,iobase=${EXIT_PORT},iosize=1`],
      ],
      { timeoutMs: KVM_TIMEOUT_MS, acceptExitCodes: ANY_EXIT_CODE },
    );
    return exitCode === EXIT_CODE ? 'kvm' : 'qemu';
  } catch {
    return 'qemu';
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

const EXIT_PORT = 0xf4;
const WRITTEN_BYTE = 0x10;
/** The exit code that QEMU's isa-debug-exit derives from the written byte. */
const EXIT_CODE = (WRITTEN_BYTE << 1) | 1;

/** mov al, WRITTEN_BYTE; out EXIT_PORT, al; hlt */
function bootSector(): Buffer {
  const sector = Buffer.alloc(512);
  sector.set([0xb0, WRITTEN_BYTE, 0xe6, EXIT_PORT, 0xf4]);
  sector.set([0x55, 0xaa], 510);
  return sector;
}
