// Ends connections that are dead, but that their client or the kernel would keep for minutes after a fault.
import type { Host } from '../../hosts/host.ts';
import type { Testbed } from '../../hosts/provider.ts';
import { hostsWithRole } from '../../domain/description.ts';
import { endpointPort } from '../../domain/facts.ts';
import { filterAsync } from '../../util/filter-async.ts';

const TIMEOUT_MS = 10_000;
const HOLDS_VIP = 'ip -4 -oneline address | grep -qF " $1/"';

/**
 * Half-open connections stay in the kernel's connection tracking for 120 s (nf_conntrack, SYN_SENT), with their address translation.
 * A new connection from the same source port would be sent to the same dead pod, even after the service has recovered.
 * @param source only connections from this address; default: all
 */
export async function forgetHalfOpenConnections(hosts: readonly Host[], source?: string): Promise<void> {
  const argv = ['conntrack', '-D', '-p', 'tcp', '--state', 'SYN_SENT', ...(source ? ['-s', source] : [])];
  // conntrack also fails when it finds none.
  const script = `! command -v conntrack || ${argv.join(' ')} || true`;
  await Promise.all(hosts.map((host) => host.run(['sh', '-c', script], { timeoutMs: TIMEOUT_MS })));
}

/** Ends connections that a former holder of the VIP opened from that address, as old kubelets do. No answer reaches them any more. */
export async function endConnectionsFromVip(hosts: readonly Host[], vip: string): Promise<void> {
  const script = `${HOLDS_VIP} || ss --kill --tcp --numeric src "$1" > /dev/null`;
  await Promise.all(
    hosts.map((host) => host.run(['sh', '-c', script, 'sh', vip], { timeoutMs: TIMEOUT_MS })),
  );
}

/**
 * Masters with a client that waits on a connection from the VIP, although they no longer hold it. Leaves out hosts that do not answer.
 * Every former holder has other sockets with that address for minutes: those that its server accepted, and those that clients closed.
 */
export async function withDeadConnections(testbed: Testbed): Promise<readonly string[]> {
  const { topology } = testbed.descriptor;
  const script = `${HOLDS_VIP} || ss --no-header --tcp --numeric state established src "$1" dst "$1:$2"`;
  const argv = ['sh', '-c', script, 'sh', topology.vip.address, String(endpointPort(topology))];
  const masters = hostsWithRole(topology, 'master').map(({ name }) => testbed.host(name));
  const found = await filterAsync(masters, (host) =>
    host.run(argv, { timeoutMs: TIMEOUT_MS }).then(
      ({ stdout }) => stdout !== '',
      () => false,
    ),
  );
  return found.map(({ name }) => name);
}
