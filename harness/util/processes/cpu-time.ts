// CPU time of this machine.
import { readFileSync } from 'node:fs';

/** Linux reports CPU time in hundredths of a second (USER_HZ) whatever the kernel's own tick is. */
export const TICKS_PER_SECOND = 100;

/**
 * Idle time of all cores from /proc/stat (proc(5)); undefined if that file does not exist. Everything else counts as busy, which
 * includes other users of the hardware: a virtual machine does not always see them as "steal" time.
 */
export function idleSeconds(): number | undefined {
  try {
    const [line = ''] = readFileSync('/proc/stat', 'latin1').split('\n', 1);
    const [, , , idle = 0, ioWait = 0] = line.trim().split(/\s+/).slice(1).map(Number);
    return (idle + ioWait) / TICKS_PER_SECOND;
  } catch {
    return undefined;
  }
}
