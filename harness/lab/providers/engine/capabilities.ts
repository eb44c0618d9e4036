// Chooses the capabilities and devices of the containers that act as whole machines.
import type { HostConfig, MountSettings } from 'dockerode';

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

/** A host gets no access to the machine's clock and I/O ports, so no privileged pod on it does. */
const WITHHELD_CAPABILITIES = ['SYS_TIME', 'SYS_RAWIO'];
/** Loop devices, /dev/loop-control, /dev/kmsg, /dev/fuse and /dev/net/tun. */
const ALLOWED_DEVICES = ['b 7:*', 'c 10:237', 'c 1:11', 'c 10:229', 'c 10:200'];

export const KERNEL_MODULES_MOUNT: MountSettings = {
  Type: 'bind',
  Source: '/lib/modules',
  Target: '/lib/modules',
  ReadOnly: true,
};

/** What the engine's machine can give to a container. */
export interface MachinePrivileges {
  /** The capabilities that are missing from the machine's bounding set, which is usually complete. */
  readonly missingCapabilities: readonly string[];
  readonly hasModules: boolean;
  readonly hasCgroupV2: boolean;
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

/** The privileges are requested one by one, because Docker's `Privileged` would add all devices of the machine, such as its disks. */
export function privilegedHostConfig({
  missingCapabilities: missing,
  hasModules,
  hasCgroupV2,
}: MachinePrivileges): HostConfig {
  return {
    // Docker rejects ALL if the machine lacks a capability.
    ...(missing.length === 0
      ? { CapAdd: ['ALL'], CapDrop: WITHHELD_CAPABILITIES }
      : capabilityOptionsWithout([...missing, ...WITHHELD_CAPABILITIES])),
    SecurityOpt: ['seccomp=unconfined', 'apparmor=unconfined', 'label=disable'],
    // These two empty lists have the same effect as systempaths=unconfined on Docker's command line.
    MaskedPaths: [],
    ReadonlyPaths: [],
    // With cgroup v1, a privileged pod such as kube-proxy starts only if its host may use every device.
    DeviceCgroupRules: (hasCgroupV2 ? ALLOWED_DEVICES : ['a *:*']).map((devices) => `${devices} rwm`),
    Mounts: hasModules ? [KERNEL_MODULES_MOUNT] : [],
  };
}
