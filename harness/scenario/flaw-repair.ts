// Repairs what a failover leaves behind on some hosts, and what would last for minutes or forever, so that it does not affect the next
// scenario. A cluster that was repaired did not recover: the check nodes-ready-afterwards fails.
import { endConnectionsFromVip, withDeadConnections } from '../cluster/state/dead-connections.ts';
import { findMisled, flushVipArpEntries } from '../cluster/state/vip-neighbours.ts';
import type { Testbed } from '../hosts/provider.ts';
import type { Description } from '../domain/description.ts';
import { hasVipHolder } from '../domain/facts.ts';
import type { JournalWriter, SteadyState } from '../record/events.ts';
import type { RunClock } from '../util/clock.ts';
import { asError } from '../util/errors.ts';
import type { ScenarioDefinition } from './definition.ts';

/** Looking takes a command on every host, which would slow down a cluster that is recovering on the same machine. */
const INTERVAL_MS = 10_000;

interface Flaw {
  /** By then the hosts would have recovered by themselves. */
  readonly longestMs: number;
  /** The hosts that have the flaw now. */
  find(testbed: Testbed): Promise<Found | undefined>;
  repair(testbed: Testbed, hosts: readonly string[]): Promise<unknown>;
}

interface Found {
  readonly event:
    { readonly type: 'vip.misled'; readonly holder: string } | { readonly type: 'connections.ended' };
  readonly hosts: readonly string[];
}

/** Hosts that send to a former holder of the VIP. */
const MISLED: Flaw = {
  // The kernel replaces outdated entries after 5 s and three probes (arp(7)), if it ever does.
  longestMs: 20_000,
  find: async (testbed) => {
    const misled = await findMisled(testbed);
    return misled && { event: { type: 'vip.misled', holder: misled.holder }, hosts: misled.hosts };
  },
  repair: flushVipArpEntries,
};

/** Former holders of the VIP that wait for answers to that address. */
const DEAD_CONNECTIONS: Flaw = {
  // Clients in Go notice after 30 s without data and 15 s without an answer to their PING, if they send one.
  longestMs: 50_000,
  find: async (testbed) => ({
    event: { type: 'connections.ended' },
    hosts: await withDeadConnections(testbed),
  }),
  repair: (testbed, hosts) =>
    endConnectionsFromVip(
      hosts.map((host) => testbed.host(host)),
      testbed.descriptor.topology.vip.address,
    ),
};

/** On attached clusters, only damage from the scenario's own faults is repaired. */
export function mayRepair(
  topology: Description,
  { faults }: Pick<ScenarioDefinition, 'faults'>,
  when: SteadyState['when'],
): boolean {
  if (!hasVipHolder(topology)) return false;
  return topology.cluster.isLab || (when !== 'before' && Object.keys(faults).length > 0);
}

/** For --dry-run. */
export const POSSIBLE_REPAIR =
  'if some hosts still do not reach the new holder of the VIP long after the faults are healed, holdfast deletes their ARP entries for ' +
  'the VIP, or ends their connections from it. The scenario then fails';

export class FlawRepair {
  readonly #testbed: Testbed;
  readonly #recorder: JournalWriter;
  readonly #clock: RunClock;
  /** For each flaw the hosts that have it, and when that was first seen. */
  readonly #since = new Map<Flaw, ReadonlyMap<string, number>>();
  #lookedMs = -Infinity;

  constructor(testbed: Testbed, recorder: JournalWriter, clock: RunClock) {
    this.#testbed = testbed;
    this.#recorder = recorder;
    this.#clock = clock;
  }

  /** Call it repeatedly while waiting for steady state. */
  async look(): Promise<void> {
    const nowMs = this.#clock.now();
    if (nowMs - this.#lookedMs < INTERVAL_MS) return;
    this.#lookedMs = nowMs;
    await Promise.all([MISLED, DEAD_CONNECTIONS].map((flaw) => this.#lookFor(flaw, nowMs)));
  }

  async #lookFor(flaw: Flaw, nowMs: number): Promise<void> {
    const found = await flaw.find(this.#testbed);
    const before = this.#since.get(flaw);
    const since = new Map((found?.hosts ?? []).map((host) => [host, before?.get(host) ?? nowMs]));
    this.#since.set(flaw, since);
    const lasting = [...since].filter(([, sinceMs]) => nowMs - sinceMs >= flaw.longestMs);
    if (!found || lasting.length === 0) return;
    const hosts = lasting.map(([host]) => host);
    const forMs = nowMs - Math.max(...lasting.map(([, sinceMs]) => sinceMs));
    try {
      await flaw.repair(this.#testbed, hosts);
      this.#recorder.append({ ...found.event, atMs: nowMs, hosts, forMs });
    } catch (thrown) {
      const text = `could not restore the path to the VIP on ${hosts.join(', ')}: ${asError(thrown).message}`;
      this.#recorder.append({ type: 'note', atMs: nowMs, text });
    }
  }
}
