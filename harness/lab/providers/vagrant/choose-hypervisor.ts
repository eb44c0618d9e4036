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

/** Access to Vagrant and the hypervisors on this machine. Tests replace it with a fake. */
export interface VirtualizationTools {
  vagrantPlugins(): Promise<readonly string[] | undefined>;
  readonly hypervisors: Readonly<Record<HypervisorName, Hypervisor>>;
}

const LIBVIRT_PLUGIN = 'vagrant-libvirt';
const KVM_TIMEOUT_MS = 10_000;

export function localVirtualizationTools(): VirtualizationTools {
  return { vagrantPlugins, hypervisors: { libvirt, virtualbox } };
}

type HypervisorChoice = { readonly hypervisor: Hypervisor } | { readonly reason: string };

/** @param requested the hypervisor that the user has set. The default is libvirt if it is available, and otherwise VirtualBox. */
export async function chooseHypervisor(
  requested: HypervisorName | undefined,
  tools: VirtualizationTools = localVirtualizationTools(),
): Promise<HypervisorChoice> {
  const plugins = await tools.vagrantPlugins();
  if (!plugins) return { reason: 'Vagrant is not installed' };
  const reasons: string[] = [];
  for (const name of requested ? [requested] : (['libvirt', 'virtualbox'] as const)) {
    const hypervisor = tools.hypervisors[name];
    const reason =
      name === 'libvirt' && !plugins.includes(LIBVIRT_PLUGIN)
        ? `the Vagrant plugin ${LIBVIRT_PLUGIN} is not installed`
        : await hypervisor.unavailable();
    if (reason === undefined) return { hypervisor };
    reasons.push(reason);
  }
  return { reason: reasons.join('; ') };
}

/**
 * Chooses KVM if it works, and otherwise emulation. /dev/kvm may exist but lack required features inside a virtual machine, so the function
 * boots a tiny test guest. The guest uses QEMU's most basic CPU model, without the AMD virtualisation flag (svm) that Ubuntu adds to that
 * model.
 */
export async function detectLibvirtDriver(): Promise<LibvirtDriver> {
  if (!existsSync('/dev/kvm')) return 'qemu';
  const folder = await mkdtemp(join(tmpdir(), 'holdfast-kvm-'));
  try {
    const disk = join(folder, 'disk');
    await writeFile(disk, bootSector());
    const { exitCode } = await runLocal(
      [
        ...['qemu-system-x86_64', '-machine', 'pc,accel=kvm', '-cpu', 'qemu64,-svm,enforce', '-m', '16'],
        ...['-display', 'none', '-nodefaults', '-no-reboot', '-drive', `file=${disk},format=raw,if=ide`],
        ...['-device', `isa-debug-exit,iobase=${DEBUG_EXIT_PORT},iosize=1`],
      ],
      { timeoutMs: KVM_TIMEOUT_MS, acceptExitCodes: ANY_EXIT_CODE },
    );
    return exitCode === EXPECTED_QEMU_EXIT_CODE ? 'kvm' : 'qemu';
  } catch {
    return 'qemu';
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

const DEBUG_EXIT_PORT = 0xf4;
const DEBUG_EXIT_BYTE = 0x10;
/** The exit code that QEMU's isa-debug-exit derives from the written byte. */
const EXPECTED_QEMU_EXIT_CODE = (DEBUG_EXIT_BYTE << 1) | 1;

/** Returns a boot sector that makes QEMU exit immediately. Its code is: mov al, DEBUG_EXIT_BYTE; out DEBUG_EXIT_PORT, al; hlt */
function bootSector(): Buffer {
  const sector = Buffer.alloc(512);
  sector.set([0xb0, DEBUG_EXIT_BYTE, 0xe6, DEBUG_EXIT_PORT, 0xf4]);
  sector.set([0x55, 0xaa], 510);
  return sector;
}
