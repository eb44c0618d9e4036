// Detects stuck TCP connections between etcd members. Followers exchange little until they lose their leader, so a stuck connection between
// them can go unnoticed. After a partition heals, TCP waits about as long as the partition lasted before it retransmits, and etcd's votes
// queue up behind that data (test/fixtures/runs/cases/votes-behind-a-backoff.jsonl.gz).
import { type Description, hostsWithRole } from '../../domain/description.ts';
import { ETCD_PEER_PORT } from '../../domain/ports.ts';
import { CPU_TICKS_PER_SECOND } from '../../util/processes/cpu-time.ts';

export const ETCD_LINKS_SECTION = 'etcd links';
/**
 * The etcd peer port, a TCP state and two timer types, in the hex format of /proc/net/tcp (see proc_net_tcp in the kernel's documentation).
 */
const [PEER_PORT_HEX, TCP_ESTABLISHED, RETRANSMISSION_TIMER, WINDOW_PROBE_TIMER] = [
  ETCD_PEER_PORT.toString(16).toUpperCase().padStart(4, '0'),
  '01',
  '01',
  '04',
];

/** The state of a host's etcd peer connections. It is 'unknown' if the host has no connection on the default peer port. */
export type EtcdPeerLinkState = 'flowing' | 'stuck' | 'unknown';

/** With only two members, every connection involves the leader, so the health check already shows a stuck connection. */
export function hasTwoFollowers(topology: Description): boolean {
  return hostsWithRole(topology, 'etcd').length > 2;
}

/** Returns a POSIX sh script that prints the host's etcd peer sockets. */
export function etcdLinksScript(topology: Description): string {
  if (!hasTwoFollowers(topology)) return '';
  return `echo '@@ ${ETCD_LINKS_SECTION}'; grep -h ':${PEER_PORT_HEX} ' /proc/net/tcp /proc/net/tcp6`;
}

/**
 * A connection is stuck if it has queued data and its next retransmission is more than a second away. Connections from the VIP are ignored:
 * they die whenever the VIP moves, which is a design weakness that waiting cannot fix.
 */
export function parseEtcdLinkState(lines: readonly string[], vip: string): EtcdPeerLinkState {
  const fromVip = `${Buffer.from(vip.split('.').map(Number)).reverse().toString('hex').toUpperCase()}:`;
  const stuck = lines.flatMap((line) => {
    if (line.includes(fromVip)) return [];
    const [, , , state, queues = '', timer = ''] = line.trim().split(/\s+/);
    const [kind = '', ticks = ''] = timer.split(':');
    const waits =
      Number.parseInt(queues, 16) > 0 && [RETRANSMISSION_TIMER, WINDOW_PROBE_TIMER].includes(kind);
    return state === TCP_ESTABLISHED ? [waits && Number.parseInt(ticks, 16) > CPU_TICKS_PER_SECOND] : [];
  });
  if (stuck.length === 0) return 'unknown';
  return stuck.includes(true) ? 'stuck' : 'flowing';
}
