// Whether the members of etcd get their messages to each other. Followers hardly talk until their leader is lost, so a connection between
// them can stay stuck unnoticed: after a cut, TCP waits about as long again before it repeats what it could not send, and etcd sends its
// votes behind that (test/fixtures/runs/cases/votes-behind-a-backoff.jsonl.gz).
import { type Description, hostsWithRole } from '../../domain/description.ts';
import { ETCD_PEER_PORT } from '../../domain/ports.ts';
import { TICKS_PER_SECOND } from '../../util/processes/cpu-time.ts';

export const ETCD_LINKS = 'etcd links';
/** As /proc/net/tcp writes them (proc_net_tcp in the kernel's documentation). */
const [PORT, ESTABLISHED, RETRANSMISSION, WINDOW_PROBE] = [
  ETCD_PEER_PORT.toString(16).toUpperCase().padStart(4, '0'),
  '01',
  '01',
  '04',
];

/** unknown: the host has no connection on the usual peer port. */
export type EtcdLinks = 'flowing' | 'stuck' | 'unknown';

/** Of two members, one leads, so their health shows a stuck connection. */
export function hasTwoFollowers(topology: Description): boolean {
  return hostsWithRole(topology, 'etcd').length > 2;
}

/** For POSIX sh. */
export function etcdLinksScript(topology: Description): string {
  if (!hasTwoFollowers(topology)) return '';
  return `echo '@@ ${ETCD_LINKS}'; grep -h ':${PORT} ' /proc/net/tcp /proc/net/tcp6`;
}

/**
 * Stuck: data waits, and the next attempt to send it is more than a second away. Connections from the VIP do not count: they die whenever
 * it moves, which is a weakness of the design that no waiting mends.
 */
export function readEtcdLinks(lines: readonly string[], vip: string): EtcdLinks {
  const fromVip = `${Buffer.from(vip.split('.').map(Number)).reverse().toString('hex').toUpperCase()}:`;
  const stuck = lines.flatMap((line) => {
    if (line.includes(fromVip)) return [];
    const [, , , state, queues = '', timer = ''] = line.trim().split(/\s+/);
    const [kind = '', ticks = ''] = timer.split(':');
    const waits = Number.parseInt(queues, 16) > 0 && [RETRANSMISSION, WINDOW_PROBE].includes(kind);
    return state === ESTABLISHED ? [waits && Number.parseInt(ticks, 16) > TICKS_PER_SECOND] : [];
  });
  if (stuck.length === 0) return 'unknown';
  return stuck.includes(true) ? 'stuck' : 'flowing';
}
