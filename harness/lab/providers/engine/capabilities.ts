// Linux capabilities that this machine cannot give to containers, not even to privileged ones.
import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';

/** In the order of linux/capability.h. */
const CAPABILITIES = `
  CHOWN DAC_OVERRIDE DAC_READ_SEARCH FOWNER FSETID KILL SETGID SETUID SETPCAP LINUX_IMMUTABLE
  NET_BIND_SERVICE NET_BROADCAST NET_ADMIN NET_RAW IPC_LOCK IPC_OWNER SYS_MODULE SYS_RAWIO SYS_CHROOT
  SYS_PTRACE SYS_PACCT SYS_ADMIN SYS_BOOT SYS_NICE SYS_RESOURCE SYS_TIME SYS_TTY_CONFIG MKNOD LEASE
  AUDIT_WRITE AUDIT_CONTROL SETFCAP MAC_OVERRIDE MAC_ADMIN SYSLOG WAKE_ALARM BLOCK_SUSPEND AUDIT_READ
  PERFMON BPF CHECKPOINT_RESTORE
`
  .trim()
  .split(/\s+/);
/** Of these, the ones that SYS_ADMIN includes. Docker 20.10 does not know them. */
const INCLUDED: readonly string[] = ['PERFMON', 'BPF', 'CHECKPOINT_RESTORE'];

/** Those that every container has. Docker 28 refuses to drop others if the machine lacks them. */
const DEFAULT = `
  CHOWN DAC_OVERRIDE FOWNER FSETID KILL SETGID SETUID SETPCAP NET_BIND_SERVICE NET_RAW SYS_CHROOT MKNOD AUDIT_WRITE SETFCAP
`.split(/\s+/);

/**
 * Capabilities that are missing in the bounding set; usually none. Reads that of init, because holdfast may run in a container with
 * fewer (docs/container.md).
 */
export async function missingCapabilities(): Promise<readonly string[]> {
  const [status, last] = await Promise.all([
    readFile('/proc/1/status', 'utf8'),
    readFile('/proc/sys/kernel/cap_last_cap', 'utf8'),
  ]);
  return parseMissingCapabilities(status, Number(last));
}

/** @param lastCapability highest capability number of the kernel */
export function parseMissingCapabilities(status: string, lastCapability: number): readonly string[] {
  const bounding = BigInt(`0x${/^CapBnd:\s*([0-9a-f]+)/m.exec(status)?.[1] ?? '0'}`);
  return CAPABILITIES.filter(
    (_, number) => number <= lastCapability && (bounding & (1n << BigInt(number))) === 0n,
  );
}

export function capabilitiesWithout(missing: readonly string[]): { CapAdd: string[]; CapDrop: string[] } {
  return {
    CapAdd: CAPABILITIES.filter((name) => !INCLUDED.includes(name) && !missing.includes(name)),
    CapDrop: missing.filter((name) => DEFAULT.includes(name)),
  };
}

/** For a container. Engines reject `privileged` if the machine lacks a capability; then the other privileges are requested one by one. */
export function privileges(missing: readonly string[]): object {
  if (missing.length === 0) return { Privileged: true };
  return {
    ...capabilitiesWithout(missing),
    SecurityOpt: ['seccomp=unconfined', 'apparmor=unconfined'],
    // Same as systempaths=unconfined on Docker's command line.
    MaskedPaths: [],
    ReadonlyPaths: [],
    DeviceCgroupRules: ['a *:* rwm'],
    // kubelet needs /dev/kmsg, fuse-overlayfs needs /dev/fuse.
    Devices: ['/dev/kmsg', '/dev/fuse']
      .filter((path) => existsSync(path))
      .map((path) => ({ PathOnHost: path, PathInContainer: path, CgroupPermissions: 'rwm' })),
  };
}

/** For a container that loads modules of the kernel. */
export function moduleBinds(): string[] {
  return existsSync('/lib/modules') ? ['/lib/modules:/lib/modules:ro'] : [];
}
