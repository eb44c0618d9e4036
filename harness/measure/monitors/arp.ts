// Watches the observer's own ARP entry for the VIP, which decides where its packets to the VIP go. The kernel reports every
// change of an entry's link address and its deletion (net/core/neighbour.c, __neigh_update), about 50 µs after the gratuitous
// ARP that caused it. A new entry is reported only once it is resolved.
import type { Host } from '../../hosts/host.ts';
import type { ArpEntry } from '../../record/events.ts';
import { ipMonitorCommand, type IpMonitorUpdate, IpMonitorParser } from './ip-monitor.ts';
import { startStreamMonitor, type Monitor, type VipMonitorOptions, type MonitoredStream } from './stream.ts';

export interface ArpMonitorOptions extends VipMonitorOptions {
  /** The host whose ARP cache is monitored. */
  readonly host: Host;
  /** Maps each IP address and MAC address (in lower case, with colons) to the host that owns it. */
  readonly owners: ReadonlyMap<string, { readonly host: string }>;
}

/**
 * Resolves when the first snapshot is recorded.
 * @throws HoldfastError on timeout, with the last error of the host
 */
export function startArpMonitor(options: ArpMonitorOptions): Promise<Monitor> {
  const { host, vip, owners, journal } = options;
  const argv = ipMonitorCommand('neigh', '-o', '-4', 'neigh', 'show', 'to', vip);
  const open: MonitoredStream['open'] = (stamp) => {
    const view = createArpChangeParser(vip);
    return {
      read: (line) => {
        for (const { epochMs, ...change } of view.read(line)) {
          const owner = owners.get(change.linkAddress ?? '');
          journal.append({ type: 'arp.entry', ...stamp(epochMs), ...change, ...owner });
        }
        return view.hasSnapshot;
      },
      finish: (atMs, end) => {
        journal.append({ type: 'arp.entry', atMs, source: 'lost' });
        if (end) journal.append({ type: 'note', atMs, text: end.text });
      },
    };
  };
  return startStreamMonitor(`first snapshot of the ARP entry of ${host.name}`, options, [
    { host, what: 'ARP monitor', argv, open },
  ]);
}

type ArpEntryState = Pick<ArpEntry, 'linkAddress' | 'state'>;
export type ArpChange = ArpEntryState & Pick<IpMonitorUpdate, 'epochMs' | 'source'>;

// Matches a neighbour entry as iproute2 6.1 prints it (ipneigh.c). For example: "10.10.102.21 dev eth0 lladdr 02:42:0a:0a:66:5b STALE" or
// "Deleted 10.10.102.21 dev eth0 FAILED".
const NEIGHBOUR_ENTRY_PATTERN =
  /^(Deleted )?(\S+) dev \S+ .*?(?:lladdr ([0-9a-f:]{17}) .*?)?\b(NONE|INCOMPLETE|REACHABLE|STALE|DELAY|PROBE|FAILED|NOARP|PERMANENT)\b/;
/** States without a usable link address (all except NUD_VALID in neighbour.h). */
const UNRESOLVED_ARP_STATES: readonly string[] = ['NONE', 'INCOMPLETE', 'FAILED'];

export function createArpChangeParser(vip: string): IpMonitorParser<ArpChange> {
  let known: ArpEntryState | undefined;
  return new IpMonitorParser(({ epochMs, entries, source }) => {
    const found = entries.flatMap((line) => parseNeighbourEntry(line, vip) ?? []).at(-1);
    if (source === 'event') {
      const isKnown = found?.linkAddress === known?.linkAddress && found?.state === known?.state;
      if (!found || isKnown) return undefined;
    }
    known = found ?? {};
    return { epochMs, ...known, source };
  });
}

function parseNeighbourEntry(line: string, vip: string): ArpEntryState | undefined {
  const [, deleted, address, linkAddress, state] = NEIGHBOUR_ENTRY_PATTERN.exec(line) ?? [];
  if (state === undefined || address !== vip) return undefined;
  if (deleted !== undefined) return {};
  return {
    state,
    ...(linkAddress !== undefined && !UNRESOLVED_ARP_STATES.includes(state) && { linkAddress }),
  };
}
