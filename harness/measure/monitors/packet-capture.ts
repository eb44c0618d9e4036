// Captures the VRRP adverts and gratuitous ARP of the VIP's hosts on the observer's interface. Missing packets mean something
// only while the capture runs, so its start and end are recorded too.
import type { ArpMonitorOptions } from './arp.ts';
import { startStreamMonitor, type Monitor, type MonitoredStream } from './stream.ts';
import { parseTcpdumpLine, tcpdumpFilter } from './tcpdump-lines.ts';

/** How many unparsed lines of tcpdump are kept, to explain the error if tcpdump exits. */
const MAX_KEPT_MESSAGES = 3;
/** Matches errors that a retry cannot fix: missing permissions, or a missing tcpdump. */
const PERMANENT_CAPTURE_ERRORS = /operation not permitted|don't have permission|tcpdump: not found/i;

/**
 * tcpdump reports dropped packets only when it is terminated, so a background process waits for a line on stdin and then terminates it.
 * That process first checks that the shell's PID still belongs to tcpdump. stderr is captured to detect when tcpdump is listening. Without
 * --immediate-mode, the kernel delays packets by a second. Without -Z root, tcpdump needs the user "tcpdump", which does not exist on a
 * host to which the program was copied.
 */
const CAPTURE_SCRIPT = `
device=$(ip -o route get "$1" | sed -n 's/.* dev \\([^ ]*\\).*/\\1/p')
exec 3<&0
( read -r _ <&3; [ "$(cat /proc/$$/comm)" = tcpdump ] && kill $$ ) >/dev/null 2>&1 &
exec tcpdump -Z root -n -l -e -tt --immediate-mode -s 256 -i "$device" "$2" 2>&1 </dev/null 3<&-
`;

/**
 * Resolves when the capture is running.
 * @throws HoldfastError with the messages of tcpdump if it fails to start
 */
export function startPacketCapture(options: ArpMonitorOptions): Promise<Monitor> {
  const { host, vip, owners, journal, clock } = options;
  const argv = ['sh', '-c', CAPTURE_SCRIPT, 'sh', vip, tcpdumpFilter(vip)];
  const open: MonitoredStream['open'] = (stamp) => {
    let remarks: string[] = [];
    let dropped: number | undefined;
    let isListening = false;
    return {
      read: (line) => {
        const parsed = parseTcpdumpLine(line, vip);
        if (!parsed) {
          remarks = [...remarks, line].slice(-MAX_KEPT_MESSAGES);
        } else if (parsed.kind === 'dropped') {
          dropped = parsed.packets;
        } else if (parsed.kind === 'listening') {
          isListening = true;
          journal.append({ type: 'capture', atMs: clock.now(), state: 'started' });
        } else if (parsed.kind === 'advert') {
          const { epochMs, advert } = parsed;
          const sender = owners.get(advert.source);
          journal.append({ type: 'vrrp.advert', ...stamp(epochMs), ...advert, ...sender });
        } else {
          const { epochMs, linkAddress } = parsed;
          const sender = owners.get(linkAddress);
          journal.append({ type: 'arp.gratuitous', ...stamp(epochMs), linkAddress, ...sender });
        }
        return isListening;
      },
      finish: (atMs, end) =>
        journal.append({
          type: 'capture',
          atMs,
          state: 'stopped',
          ...(dropped !== undefined && { dropped }),
          ...(end && { detail: [end.text, ...remarks].join('; ') }),
        }),
    };
  };
  return startStreamMonitor(`capture on ${host.name}`, options, [
    { host, what: 'capture', argv, open, endsWithSummary: true, permanentErrors: PERMANENT_CAPTURE_ERRORS },
  ]);
}
