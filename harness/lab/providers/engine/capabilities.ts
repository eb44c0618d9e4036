// Finds the Linux capabilities that this machine cannot give even to privileged containers, and chooses container options that work without
// them.
import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';

/** The capabilities are in the order of linux/capability.h, so each index is the capability's number. */
const LINUX_CAPABILITIES = `
  CHOWN DAC_OVERRIDE DAC_READ_SEARCH FOWNER FSETID KILL SETGID SETUID SETPCAP LINUX_IMMUTABLE
  NET_BIND_SERVICE NET_BROADCAST NET_ADMIN NET_RAW IPC_LOCK IPC_OWNER SYS_MODULE SYS_RAWIO SYS_CHROOT
  SYS_PTRACE SYS_PACCT SYS_ADMIN SYS_BOOT SYS_NICE SYS_RESOURCE SYS_TIME SYS_TTY_CONFIG MKNOD LEASE
  AUDIT_WRITE AUDIT_CONTROL SETFCAP MAC_OVERRIDE MAC_ADMIN SYSLOG WAKE_ALARM BLOCK_SUSPEND AUDIT_READ
  PERFMON BPF CHECKPOINT_RESTORE
`
  .trim()
  .split(/\s+/);
/** These capabilities are not requested, because SYS_ADMIN includes them and Docker 20.10 does not support their names. */
const INCLUDED_IN_SYS_ADMIN: readonly string[] = ['PERFMON', 'BPF', 'CHECKPOINT_RESTORE'];

/**
 * Docker gives these capabilities to every container. Only these may be dropped: Docker 28 refuses to drop other capabilities that the
 * machine lacks.
 */
const DOCKER_DEFAULT_CAPABILITIES = `
  CHOWN DAC_OVERRIDE FOWNER FSETID KILL SETGID SETUID SETPCAP NET_BIND_SERVICE NET_RAW SYS_CHROOT MKNOD AUDIT_WRITE SETFCAP
`.split(/\s+/);

/**
 * Returns the capabilities that are missing from the machine's bounding set, which is usually complete. It reads the set of PID 1, because
 * holdfast may run in a container that has fewer capabilities (docs/container.md).
 */
export async function missingLinuxCapabilities(): Promise<readonly string[]> {
  const [status, last] = await Promise.all([
    readFile('/proc/1/status', 'utf8'),
    readFile('/proc/sys/kernel/cap_last_cap', 'utf8'),
  ]);
  return parseMissingCapabilities(status, Number(last));
}

/** @param lastCapability highest capability number of the kernel */
export function parseMissingCapabilities(status: string, lastCapability: number): readonly string[] {
  const bounding = BigInt(`0x${/^CapBnd:\s*([0-9a-f]+)/m.exec(status)?.[1] ?? '0'}`);
  return LINUX_CAPABILITIES.filter(
    (_, number) => number <= lastCapability && (bounding & (1n << BigInt(number))) === 0n,
  );
}

export function capabilityOptionsWithout(missing: readonly string[]): {
  CapAdd: string[];
  CapDrop: string[];
} {
  return {
    CapAdd: LINUX_CAPABILITIES.filter(
      (name) => !INCLUDED_IN_SYS_ADMIN.includes(name) && !missing.includes(name),
    ),
    CapDrop: missing.filter((name) => DOCKER_DEFAULT_CAPABILITIES.includes(name)),
  };
}

/**
 * Returns the HostConfig options that give a container all available privileges. Docker rejects `Privileged` if the machine lacks a
 * capability, so in that case the other privileges are requested one by one.
 */
export function privilegedHostConfig(missing: readonly string[]): object {
  if (missing.length === 0) return { Privileged: true };
  return {
    ...capabilityOptionsWithout(missing),
    SecurityOpt: ['seccomp=unconfined', 'apparmor=unconfined'],
    // These two empty lists have the same effect as systempaths=unconfined on Docker's command line.
    MaskedPaths: [],
    ReadonlyPaths: [],
    DeviceCgroupRules: ['a *:* rwm'],
    // kubelet needs /dev/kmsg, fuse-overlayfs needs /dev/fuse.
    Devices: ['/dev/kmsg', '/dev/fuse']
      .filter((path) => existsSync(path))
      .map((path) => ({ PathOnHost: path, PathInContainer: path, CgroupPermissions: 'rwm' })),
  };
}

/** Returns the bind mounts that a container needs to load kernel modules. */
export function kernelModuleBinds(): string[] {
  return existsSync('/lib/modules') ? ['/lib/modules:/lib/modules:ro'] : [];
}
