// Finds the interface with a host's own address, and its link-layer address.
import type { Host } from '../../hosts/host.ts';

/** A script that prints the MAC address of the interface with the host's own IP address. Bridges and the loopback interface are ignored. */
const PRINT_MAC_ADDRESS_SCRIPT = `
device=$(ip -o -4 address show to "$1/32" | awk '{ print $2; exit }')
cat "/sys/class/net/$device/address"
`;
const COMMAND_TIMEOUT_MS = 10_000;

/**
 * Returns the name of the interface with the host's own address. It is eth0 in containers, but varies between machines.
 * @throws CommandError if the host is unreachable; Error if no interface has the address
 */
export async function findMainInterface(host: Host, signal?: AbortSignal): Promise<string> {
  const argv = ['ip', '-4', '-oneline', 'address', 'show', 'to', `${host.address}/32`];
  const { stdout } = await host.run(argv, { timeoutMs: COMMAND_TIMEOUT_MS, ...(signal && { signal }) });
  // Example output: "2: eth0 inet 10.10.102.91/23 brd …".
  const [, device] = /^\d+: (\S+)/.exec(stdout) ?? [];
  if (device === undefined) throw new Error(`${host.name} has no address ${host.address}`);
  return device;
}

/**
 * Returns the MAC address of each host (lower case, with colons), by host name.
 * @throws CommandError if a host is unreachable or no interface has its address
 */
export async function readLinkAddresses(hosts: readonly Host[]): Promise<Readonly<Record<string, string>>> {
  const entries = hosts.map(async (host) => {
    const argv = ['sh', '-c', PRINT_MAC_ADDRESS_SCRIPT, 'sh', host.address];
    const { stdout } = await host.run(argv, { timeoutMs: COMMAND_TIMEOUT_MS });
    return [host.name, stdout.trim().toLowerCase()] as const;
  });
  return Object.fromEntries(await Promise.all(entries));
}
