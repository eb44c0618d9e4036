// Closes dead connections that a client or the kernel would otherwise keep for minutes after a fault.
import type { Host } from '../../hosts/host.ts';
import type { Testbed } from '../../hosts/provider.ts';
import { endpointPort } from '../../domain/facts.ts';
import { filterAsync } from '../../util/filter-async.ts';
import { vipHostsIn } from './vip.ts';

const COMMAND_TIMEOUT_MS = 10_000;
const HOLDS_VIP_COMMAND = 'ip -4 -oneline address | grep -qF " $1/"';

/**
 * Deletes half-open connections from conntrack, which keeps them and their address translation for 120 s (nf_conntrack, SYN_SENT). A new
 * connection from the same source port would go to the same dead pod, even after the Service has recovered.
 * @param source limits the deletion to connections from this address
 */
export async function flushHalfOpenConnections(hosts: readonly Host[], source?: string): Promise<void> {
  const argv = ['conntrack', '-D', '-p', 'tcp', '--state', 'SYN_SENT', ...(source ? ['-s', source] : [])];
  // conntrack also exits with an error when no entry matches.
  const script = `! command -v conntrack || ${argv.join(' ')} || true`;
  await Promise.all(hosts.map((host) => host.run(['sh', '-c', script], { timeoutMs: COMMAND_TIMEOUT_MS })));
}

/**
 * Kills connections that a former VIP holder opened with the VIP as their source address, as old kubelets do. Replies can no longer reach
 * these connections.
 */
export async function killConnectionsFromVip(hosts: readonly Host[], vip: string): Promise<void> {
  const script = `${HOLDS_VIP_COMMAND} || ss --kill --tcp --numeric src "$1" > /dev/null`;
  await Promise.all(
    hosts.map((host) => host.run(['sh', '-c', script, 'sh', vip], { timeoutMs: COMMAND_TIMEOUT_MS })),
  );
}

/**
 * Returns the hosts that no longer hold the VIP but still have an established client connection from it. Unreachable hosts
 * are omitted. Other sockets with the VIP are ignored, because every former holder keeps accepted and closed connections for minutes.
 */
export async function findHostsWithDeadConnections(testbed: Testbed): Promise<readonly string[]> {
  const { topology } = testbed.descriptor;
  const script = `${HOLDS_VIP_COMMAND} || ss --no-header --tcp --numeric state established src "$1" dst "$1:$2"`;
  const argv = ['sh', '-c', script, 'sh', topology.vip.address, String(endpointPort(topology))];
  const found = await filterAsync(vipHostsIn(testbed), (host) =>
    host.run(argv, { timeoutMs: COMMAND_TIMEOUT_MS }).then(
      ({ stdout }) => stdout !== '',
      () => false,
    ),
  );
  return found.map(({ name }) => name);
}
