// Reads how much CPU time this machine has used.
import { readFileSync } from 'node:fs';

/** Linux reports CPU time in hundredths of a second (USER_HZ) whatever the kernel's own tick is. */
export const CPU_TICKS_PER_SECOND = 100;

/**
 * Returns the idle time of all cores from /proc/stat (proc(5)), or undefined if that file cannot be read. All other time counts as busy,
 * including time taken by other users of the hardware, which a virtual machine does not always report as "steal" time.
 */
export function readCpuIdleSeconds(): number | undefined {
  try {
    const [line = ''] = readFileSync('/proc/stat', 'latin1').split('\n', 1);
    const [, , , idle = 0, ioWait = 0] = line.trim().split(/\s+/).slice(1).map(Number);
    return (idle + ioWait) / CPU_TICKS_PER_SECOND;
  } catch {
    return undefined;
  }
}
