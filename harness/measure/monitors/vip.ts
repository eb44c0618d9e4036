// Watches which host holds the VIP, from the address events of the kernels of all control-plane nodes. A host that goes down is
// recorded as lost and monitored again, starting with a new snapshot, as soon as it answers.
import type { Host } from '../../hosts/host.ts';
import { ipMonitorCommand, type IpMonitorUpdate, IpMonitorParser } from './ip-monitor.ts';
import { startStreamMonitor, type Monitor, type VipMonitorOptions, type MonitoredStream } from './stream.ts';

/**
 * Resolves when the first snapshot of every host is recorded.
 * @param options includes the hosts that may hold the VIP, and a callback for when a lost host answers again
 * @throws HoldfastError on timeout, with the last error of each host
 */
export function startVipMonitor(
  options: VipMonitorOptions & { readonly hosts: readonly Host[]; readonly onReturn?: (host: Host) => void },
): Promise<Monitor> {
  const { hosts, vip, journal, onReturn } = options;
  const lost = new Set<Host>();
  const argv = ipMonitorCommand('address', '-o', '-4', 'address', 'show');
  const monitored = (host: Host): MonitoredStream => ({
    host,
    what: 'address monitor',
    argv,
    open: (stamp) => {
      if (lost.delete(host)) onReturn?.(host);
      const view = createVipChangeParser(vip);
      return {
        read: (line) => {
          for (const { epochMs, ...change } of view.read(line)) {
            journal.append({ type: 'vip.address', ...stamp(epochMs), host: host.name, ...change });
          }
          return view.hasSnapshot;
        },
        finish: (atMs, end) => {
          if (!end) return;
          if (end.exitCode === undefined) {
            lost.add(host);
            journal.append({ type: 'vip.address', atMs, host: host.name, present: false, source: 'lost' });
          } else {
            // The host is still up and may hold the VIP, so only a note is recorded. The next snapshot shows its addresses.
            journal.append({ type: 'note', atMs, text: end.text });
          }
        },
      };
    },
  });
  const names = hosts.map(({ name }) => name).join(', ');
  return startStreamMonitor(`first snapshot of the addresses of ${names}`, options, hosts.map(monitored));
}

type AddressChange = Pick<IpMonitorUpdate, 'epochMs' | 'source'> & { readonly present: boolean };

// Matches an address entry. For example: "Deleted 3: eth0    inet 10.10.102.21/24 scope global eth0\ …"
const ADDRESS_ENTRY_PATTERN = /^(Deleted )?(\d+: \S+ +inet (\S+))/;

/**
 * Returns a parser that reports when the VIP appears on a host or disappears. Adding an existing address is not a change.
 * @param vip the VIP without a prefix length
 */
export function createVipChangeParser(vip: string): IpMonitorParser<AddressChange> {
  /** Each entry has the interface and the address, because the VIP can be on two interfaces or have two prefix lengths. */
  const places = new Set<string>();
  let wasPresent: boolean | undefined;
  return new IpMonitorParser(({ epochMs, entries, source }) => {
    for (const entry of entries) {
      const [, deleted, place, address] = ADDRESS_ENTRY_PATTERN.exec(entry) ?? [];
      if (place === undefined || address?.split('/')[0] !== vip) continue;
      if (deleted === undefined) places.add(place);
      else places.delete(place);
    }
    const present = places.size > 0;
    if (present === wasPresent) return undefined;
    wasPresent = present;
    return { epochMs, present, source };
  });
}
