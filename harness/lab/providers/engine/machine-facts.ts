// Reads the facts of the machine on which the Docker Engine runs. With Docker Desktop or Colima, that is a virtual machine.
import { hostname, release } from 'node:os';
import type Docker from 'dockerode';
import { parseOutputSections } from '../../../cluster/sections.ts';
import { runLocal } from '../../../hosts/local.ts';
import { httpStatusOfError } from '../../../util/http-status.ts';
import {
  MACHINE_CPU_FILES,
  type MachineCpuTime,
  parseMachineCpuTime,
} from '../../../util/processes/cpu-time.ts';
import { runLabels } from '../containers/labels.ts';
import { KERNEL_MODULES_MOUNT, type MachinePrivileges, parseMissingCapabilities } from './capabilities.ts';
import { expectsLocalEngine } from './engine.ts';
import { findImageWithTools, runInContainer } from './engine-machine.ts';
import type { InotifyLimits } from './inotify.ts';
import type { KernelDescription } from './kernel-features.ts';
import {
  type KernelSettings,
  parseKernelSettings,
  PRINT_KERNEL_SETTINGS_SCRIPT,
} from './machine-settings.ts';

export interface MachineFacts extends MachinePrivileges {
  readonly kernel: KernelDescription;
  readonly inotify: InotifyLimits;
  readonly settings: KernelSettings;
  readonly cpu: MachineCpuTime;
  readonly usableCores: number;
  /** Set if QEMU imitates the CPU in software. */
  readonly isEmulated: boolean;
  readonly memoryBytes: number;
  readonly availableBytes: number;
  /** The free space of the engine's storage, or undefined if this user may not read it. */
  readonly freeDiskBytes: number | undefined;
}

/** $STORAGE is a folder on the engine's disk. Process 1 has the machine's capabilities, also if this script has fewer. */
const FACTS_SCRIPT = `set +e; exec 2> /dev/null
modules=/lib/modules/$(uname -r)
echo '@@ status'; cat /proc/1/status
echo '@@ numbers'; cd /proc/sys; cat kernel/cap_last_cap fs/inotify/max_user_instances fs/inotify/max_user_watches; nproc
echo '@@ config'; { zcat /proc/config.gz || cat "/boot/config-$(uname -r)"; } | grep '=[ym]'
echo '@@ loaded'; cat /proc/modules; [ ! -d /proc/sys/net/bridge ] || echo 'br_netfilter (perhaps built in)'
[ ! -d /lib/modules ] || { echo '@@ installed'; cut -d : -f 1 "$modules/modules.builtin" "$modules/modules.dep"; }
[ ! -e /sys/fs/cgroup/cgroup.controllers ] || echo '@@ cgroup v2'
! grep -q 'QEMU TCG' /proc/cpuinfo || echo '@@ emulated'
echo '@@ settings'; ${PRINT_KERNEL_SETTINGS_SCRIPT}
echo '@@ disk'; stat -f -c '%a %S' "$STORAGE"
echo '@@ cpu'; cat ${MACHINE_CPU_FILES.join(' ')}
echo '@@ memory'; cat /proc/meminfo`;

/**
 * Changes nothing on the machine.
 * @param docker undefined stands for the engine that holdfast would start on this machine
 * @returns undefined if the engine runs elsewhere, and does not respond or has no image yet in which a script could run
 */
export async function readMachineFacts(
  docker: Docker | undefined,
  image?: string,
): Promise<MachineFacts | undefined> {
  const info = (await docker?.info()) as
    Partial<Record<'Name' | 'KernelVersion' | 'DockerRootDir', string>> | undefined;
  if (!docker || (info?.Name === hostname() && info.KernelVersion === release())) {
    if (!docker && !expectsLocalEngine()) return undefined;
    const env = { STORAGE: info?.DockerRootDir ?? '/var/lib' };
    return parseMachineFacts((await runLocal(['sh', '-c', FACTS_SCRIPT], { env })).stdout);
  }
  const tools = image ?? (await findImageWithTools(docker));
  return tools === undefined ? undefined : parseMachineFacts(await runThroughEngine(docker, tools));
}

function runThroughEngine(docker: Docker, image: string): Promise<string> {
  const runWith = (mounts: Docker.MountConfig): Promise<string> =>
    runInContainer(docker, { image, labels: runLabels('') }, `STORAGE=/\n${FACTS_SCRIPT}`, {
      PidMode: 'host',
      NetworkMode: 'none',
      Mounts: mounts,
    });
  return runWith([KERNEL_MODULES_MOUNT]).catch((thrown: unknown) => {
    // The engine refuses the mount on a machine without modules.
    if (httpStatusOfError(thrown) !== 400) throw thrown;
    return runWith([]);
  });
}

function parseMachineFacts(output: string): MachineFacts {
  const sections = parseOutputSections(output);
  const text = (title: string): string => sections.get(title) ?? '';
  const numbers = (title: string): readonly number[] => text(title).match(/\d+/g)?.map(Number) ?? [];
  const bytes = (name: string): number =>
    1024 * Number(new RegExp(`^${name}: *(\\d+)`, 'm').exec(text('memory'))?.[1]);
  const [lastCapability = 0, instances = 0, watches = 0, usableCores = 1] = numbers('numbers');
  const [blocks, blockBytes = 0] = numbers('disk');
  return {
    missingCapabilities: parseMissingCapabilities(text('status'), lastCapability),
    hasModules: sections.has('installed'),
    hasCgroupV2: sections.has('cgroup v2'),
    kernel: {
      config: text('config') || undefined,
      loadedModules: text('loaded'),
      installedModules: text('installed'),
    },
    inotify: { max_user_instances: instances, max_user_watches: watches },
    settings: parseKernelSettings(text('settings')),
    cpu: parseMachineCpuTime(text('cpu')),
    usableCores,
    isEmulated: sections.has('emulated'),
    memoryBytes: bytes('MemTotal'),
    availableBytes: bytes('MemAvailable'),
    freeDiskBytes: blocks === undefined ? undefined : blocks * blockBytes,
  };
}
