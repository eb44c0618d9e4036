// Finds the hosts that hold the VIP, by looking at their interface addresses.
import { vipCandidateHosts } from '../../domain/description.ts';
import type { Host } from '../../hosts/host.ts';
import type { Testbed } from '../../hosts/provider.ts';
import { filterAsync } from '../../util/filter-async.ts';

/** Returns the hosts that can hold the VIP: the balancer hosts if there are any, and otherwise the control-plane nodes. */
export function vipHostsIn(testbed: Testbed): readonly Host[] {
  return vipCandidateHosts(testbed.descriptor.topology).map(({ name }) => testbed.host(name));
}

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
