// Simulates that the harness loses its network: packets to every sshd are dropped silently, also on open connections. Other
// traffic on the cluster's network continues, and `docker exec` still reaches the hosts.
import type { Host } from '../../../harness/hosts/host.ts';
import { ACCESS_PORT } from '../../../harness/hosts/pod-access/host-access.ts';
import type { Testbed } from '../../../harness/hosts/provider.ts';
import type { SshWay } from '../../lab/hosts/ssh-lab.ts';

/** Handle of the queueing disciplines, by which test/night/undo/state.ts ignores them. */
export const LOSS_HANDLE = 'dead';

export interface Network {
  lose(): Promise<void>;
  /** Idempotent. */
  restore(): Promise<void>;
}

const TIMEOUT_MS = 10_000;

/** Traffic that matches no class is not affected. */
const LOSE = `for device in "$@"; do
  tc qdisc add dev $device root handle ${LOSS_HANDLE}: htb
  tc class add dev $device parent ${LOSS_HANDLE}: classid ${LOSS_HANDLE}:2 htb rate 1gbit
  tc qdisc add dev $device parent ${LOSS_HANDLE}:2 pfifo limit 0
  for port in 22 ${ACCESS_PORT}; do
    tc filter add dev $device parent ${LOSS_HANDLE}: protocol ip prio 1 u32 \\
      match ip protocol 6 0xff match ip dport $port 0xffff flowid ${LOSS_HANDLE}:2
  done
done`;
const RESTORE = `for device in "$@"; do
  ! tc qdisc show dev $device | grep -q ' ${LOSS_HANDLE}: root' || tc qdisc del dev $device root
done`;

/** @param lab reached without SSH */
export function networkOf(lab: Testbed, way: SshWay): Network {
  const ends: readonly (readonly [Host, readonly string[]])[] =
    way === 'lab'
      ? [[lab.observer, ['eth0', 'lo']]]
      : [...lab.hosts, lab.observer].map((host) => [host, ['lo']]);
  const everywhere = async (script: string): Promise<void> => {
    await Promise.all(
      ends.map(([host, devices]) =>
        host.run(['sh', '-euc', script, 'sh', ...devices], { timeoutMs: TIMEOUT_MS }),
      ),
    );
  };
  return { lose: () => everywhere(LOSE), restore: () => everywhere(RESTORE) };
}
