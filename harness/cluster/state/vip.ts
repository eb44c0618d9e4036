// Finds the hosts that hold the VIP, by looking at their interface addresses.
import type { Host } from '../../hosts/host.ts';
import { filterAsync } from '../../util/filter-async.ts';

/** Returns the names of the hosts that currently have the VIP. Unreachable hosts are omitted. */
export async function findVipHolders(
  candidates: readonly Host[],
  vip: string,
  signal?: AbortSignal,
): Promise<readonly string[]> {
  const argv = ['ip', '-4', '-oneline', 'address', 'show', 'to', `${vip}/32`];
  const options = { timeoutMs: 5_000, ...(signal && { signal }) };
  const holders = await filterAsync(candidates, (host) =>
    host.run(argv, options).then(
      ({ stdout }) => stdout.includes(vip),
      () => false,
    ),
  );
  return holders.map(({ name }) => name);
}
