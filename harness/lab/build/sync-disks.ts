// A power cut loses what was written in the last half minute. In production, the installation is much older than that.
import type { Testbed } from '../../hosts/provider.ts';

const SYNC_TIMEOUT_MS = 300_000;

/** Writes what holdfast has installed to the disk of each host. */
export async function syncDisks({ hosts }: Pick<Testbed, 'hosts'>, signal?: AbortSignal): Promise<void> {
  const argv = ['sh', '-c', 'sync --file-system /var 2> /dev/null || sync'];
  await Promise.all(
    hosts.map((host) => host.run(argv, { timeoutMs: SYNC_TIMEOUT_MS, ...(signal && { signal }) })),
  );
}
