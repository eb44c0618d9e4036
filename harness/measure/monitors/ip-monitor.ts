// Kernel events from `ip monitor`, combined with a snapshot that is taken while the monitor is already running.

/** Multicast group of each object, as a bit in /proc/net/netlink (RTMGRP_IPV4_IFADDR, RTMGRP_NEIGH; rtnetlink(7)). */
const NETLINK_GROUP_BITS = { address: '10', neigh: '4' } as const;

/**
 * Returns a command that runs `ip monitor` and prints a snapshot. The snapshot is taken only when the monitor is listening, so that no
 * change is missed. The monitor is listening once /proc/net/netlink lists its PID with the multicast group.
 *
 * The monitor replaces the shell's process, so that ending the command leaves nothing behind. It is also killed when stdin closes: it
 * writes so rarely that it would not notice a closed stdout after holdfast has exited.
 * @param object the argument of `ip monitor <object>`
 * @param snapshot the arguments with which `ip` prints the snapshot, in the format of the monitor without timestamps
 */
export function ipMonitorCommand(
  object: keyof typeof NETLINK_GROUP_BITS,
  ...snapshot: readonly string[]
): readonly string[] {
  const script = `
( tries=0
  until grep -Eq "^[0-9a-f]+ +0 +$$ +0*${NETLINK_GROUP_BITS[object]} " /proc/net/netlink || [ "$tries" -ge 250 ]; do
    tries=$((tries + 1)); sleep 0.02
  done
  echo "snapshot $(date +%s.%N)"; ip "$@"; echo 'snapshot end' ) &
exec 3<&0
( read -r _ <&3; [ "$(cat /proc/$$/comm)" = ip ] && kill $$ ) >/dev/null 2>&1 &
TZ=UTC exec ip -o -ts -4 monitor ${object} </dev/null 3<&-
`;
  return ['sh', '-c', script, 'sh', ...snapshot];
}

/** The initial snapshot of addresses or neighbours, or one kernel event after the snapshot. */
export interface IpMonitorUpdate {
  readonly epochMs: number;
  readonly source: 'snapshot' | 'event';
  readonly entries: readonly string[];
}

// Matches an event line of iproute2 6.1. For example: "[2026-01-31T06:27:20.397236] Deleted 3: eth0    inet 10.10.102.21/24 scope global
// eth0\ …"
const MONITOR_EVENT_PATTERN = /^\[(\S+)\.(\d+)\] (.*)$/;
const SNAPSHOT_START = /^snapshot (\d+\.\d+)$/;
const SNAPSHOT_END = 'snapshot end';

/** Finds changes in the lines of the monitor and its snapshot, which arrive mixed in one pipe. */
export class IpMonitorParser<ParsedChange> {
  readonly #changeIn: (update: IpMonitorUpdate) => ParsedChange | undefined;
  /** Events that arrived before the snapshot was complete. */
  #early: IpMonitorUpdate[] = [];
  #snapshot: string[] = [];
  #startEpochMs = 0;
  hasSnapshot = false;

  constructor(changeIn: (update: IpMonitorUpdate) => ParsedChange | undefined) {
    this.#changeIn = changeIn;
  }

  /** Returns the changes that this line completes. */
  read(line: string): readonly ParsedChange[] {
    return this.#updates(line).flatMap((update) => this.#changeIn(update) ?? []);
  }

  #updates(line: string): readonly IpMonitorUpdate[] {
    const [, time, fraction, entry] = MONITOR_EVENT_PATTERN.exec(line) ?? [];
    if (entry !== undefined) {
      const epochMs = Date.parse(`${time}Z`) + Number(`0.${fraction}`) * 1000;
      const event = { epochMs, source: 'event', entries: [entry] } as const;
      if (this.hasSnapshot) return [event];
      this.#early.push(event);
      return [];
    }
    const start = SNAPSHOT_START.exec(line);
    if (start) this.#startEpochMs = Number(start[1]) * 1000;
    else if (line !== SNAPSHOT_END) this.#snapshot.push(line);
    else {
      this.hasSnapshot = true;
      // The snapshot includes all earlier events, and possibly some later events. Applying a later event twice does no harm, because each
      // event contains the complete new state.
      const later = this.#early.filter(({ epochMs }) => epochMs >= this.#startEpochMs);
      return [{ epochMs: this.#startEpochMs, source: 'snapshot', entries: this.#snapshot }, ...later];
    }
    return [];
  }
}
