// Parses how much CPU time a Linux machine has used.

/** Linux reports CPU time in hundredths of a second (USER_HZ) whatever the kernel's own tick is. */
export const CPU_TICKS_PER_SECOND = 100;

/** These files describe the whole machine, also in a container (proc(5)). */
export const MACHINE_CPU_FILES = ['/proc/sys/kernel/random/boot_id', '/proc/uptime', '/proc/stat'];

export interface MachineCpuTime {
  readonly bootId: string;
  readonly cores: number;
  readonly uptimeS: number;
  readonly idleS: number;
}

/** @param text the content of `MACHINE_CPU_FILES` */
export function parseMachineCpuTime(text: string): MachineCpuTime {
  const [bootId = '', uptime = '', total = '', ...lines] = text.split('\n');
  const [, , , idle = 0, ioWait = 0] = total.split(/ +/).slice(1).map(Number);
  return {
    bootId,
    cores: lines.filter((line) => line.startsWith('cpu')).length,
    uptimeS: Number.parseFloat(uptime),
    idleS: (idle + ioWait) / CPU_TICKS_PER_SECOND,
  };
}

/**
 * All time but the idle time counts as busy, including time taken by other users of the hardware, which a virtual machine does not always
 * report as "steal" time.
 */
export function idleCoresBetween(from: MachineCpuTime, to: MachineCpuTime): number {
  return (to.idleS - from.idleS) / (to.uptimeS - from.uptimeS);
}
