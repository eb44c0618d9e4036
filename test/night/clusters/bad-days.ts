// Helpers for incidents on a host while a fault is active. The fault pauses kubelet for some seconds, and the host can undo it
// without holdfast.
import type { Host } from '../../../harness/hosts/host.ts';
import type { Ended } from '../../support/holdfast-command.ts';

/** When the host heals by itself. */
export const LIMIT_S = 9;
export const FOR_S = 3;
const KUBELET_STATE = `awk '/^State/ { print $2 }' /proc/$(pgrep -o -x kubelet)/status`;
const UNDOS = 'ls /var/lib/holdfast/undo 2> /dev/null | wc -l';

/** Starts `inject`, which pauses kubelet, and causes the incident as soon as kubelet is paused. */
export async function injectThen(
  host: Host,
  inject: () => Promise<Ended>,
  incident: () => Promise<unknown>,
): Promise<Ended> {
  const injected = inject();
  await until(async () => (await kubeletState(host)) === 'T');
  await incident();
  return injected;
}

export async function kubeletState(host: Host): Promise<string> {
  const { stdout } = await host.run(['sh', '-c', KUBELET_STATE], { acceptExitCodes: [0, 1, 2] });
  return stdout.trim();
}

/** Resolves when kubelet runs and no undo is left on the host. */
export function healed(host: Host, limitMs = 30_000): Promise<void> {
  return until(async () => {
    const { stdout } = await host.run(['sh', '-c', UNDOS]);
    return stdout.trim() === '0' && /^[SRD]$/.test(await kubeletState(host));
  }, limitMs);
}

export async function until(holds: () => Promise<boolean>, limitMs = 30_000): Promise<void> {
  const end = performance.now() + limitMs;
  while (!(await holds().catch(() => false))) {
    if (performance.now() > end) throw new Error(`not within ${limitMs} ms`);
    await new Promise((resolve) => setTimeout(resolve, 250));
  }
}
