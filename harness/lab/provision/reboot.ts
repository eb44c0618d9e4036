// Tells whether a host has booted again since a command began on it.
import { ANY_EXIT_CODE, type Host } from '../../hosts/host.ts';
import { scaleTimeout } from '../../util/timeout-scale.ts';
import { waitFor } from '../../util/wait.ts';

const BOOT_MARK = 'holdfast-boot';
/** A container shares the boot ID of its machine, so the mark also has the start time of process 1. */
export const PRINT_BOOT_MARK = `echo "${BOOT_MARK} $(cat /proc/sys/kernel/random/boot_id) $(cut -d ' ' -f 22 /proc/1/stat)"`;
export const isBootMark = (line: string): boolean => line.startsWith(`${BOOT_MARK} `);

/** A shutdown ends a shell with SIGHUP, SIGKILL or SIGTERM, or takes the connection. */
const EXIT_CODES_OF_SHUTDOWN: readonly (number | undefined)[] = [undefined, 129, 137, 143];
const BOOT_TIMEOUT_MS = 120_000;
/** A host that runs on for this long has not begun to shut down. */
const SHUTDOWN_DELAY_MS = 5_000;

/** @param mark what the host printed before the command */
export async function hasEndedByReboot(
  host: Host,
  { mark, exitCode }: { readonly mark: string | undefined; readonly exitCode: number | undefined },
  signal: AbortSignal,
): Promise<boolean> {
  if (mark === undefined || !EXIT_CODES_OF_SHUTDOWN.includes(exitCode)) return false;
  const calmMs = performance.now() + scaleTimeout(SHUTDOWN_DELAY_MS);
  const hasBooted = await waitFor(
    `the boot of ${host.name}`,
    { timeoutMs: BOOT_TIMEOUT_MS, signal },
    async () => {
      const { stdout } = await host.run(['sh', '-c', `${PRINT_BOOT_MARK}; systemctl is-system-running`], {
        signal,
        acceptExitCodes: ANY_EXIT_CODE,
      });
      const [now = '', state = ''] = stdout.split('\n');
      if (isBootMark(now) && now !== mark) return { done: true };
      return /^(running|degraded)$/.test(state) && performance.now() > calmMs
        ? { done: false }
        : { missing: state };
    },
  ).catch(() => false);
  signal.throwIfAborted();
  return hasBooted;
}
