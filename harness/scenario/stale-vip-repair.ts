// Repairs stale network state that a VIP failover leaves on some hosts for minutes or forever, so that it does not affect the next
// scenario. A cluster that needed a repair did not recover by itself, so the check nodes-ready-afterwards fails.
import { killConnectionsFromVip, findHostsWithDeadConnections } from '../cluster/state/dead-connections.ts';
import { findStaleArpEntries, flushVipArpEntries } from '../cluster/state/vip-neighbours.ts';
import type { Testbed } from '../hosts/provider.ts';
import type { Description } from '../domain/description.ts';
import { hasOwnDesign, hasVipHolder } from '../domain/facts.ts';
import type { JournalWriter, SteadyStateEvent } from '../record/events.ts';
import type { RunClock } from '../util/clock.ts';
import { asError } from '../util/errors.ts';
import type { ScenarioDefinition } from './definition.ts';

/** The interval is long because each check runs a command on every host, which slows down a lab that is recovering on the same machine. */
const STALE_STATE_POLL_INTERVAL_MS = 10_000;

interface StaleVipProblem {
  /** A host normally recovers by itself within this time. Only after that does holdfast repair it. */
  readonly longestMs: number;
  /** Returns the hosts that currently have the problem. */
  find(testbed: Testbed): Promise<StaleVipHosts | undefined>;
  repair(testbed: Testbed, hosts: readonly string[]): Promise<unknown>;
}

interface StaleVipHosts {
  readonly event:
    { readonly type: 'vip.misled'; readonly holder: string } | { readonly type: 'connections.ended' };
  readonly hosts: readonly string[];
}

/** Hosts whose ARP cache still sends the VIP's traffic to a former holder. */
const STALE_ARP_ENTRIES: StaleVipProblem = {
  // The kernel normally replaces an outdated ARP entry after 5 s and three probes (arp(7)).
  longestMs: 20_000,
  find: async (testbed) => {
    const misled = await findStaleArpEntries(testbed);
    return misled && { event: { type: 'vip.misled', holder: misled.holder }, hosts: misled.hosts };
  },
  repair: flushVipArpEntries,
};

/** Former VIP holders that still have connections with the VIP as their source address, and so never receive a reply. */
const DEAD_CONNECTIONS: StaleVipProblem = {
  // Go clients that send HTTP/2 PINGs notice a dead connection after 30 s without data plus 15 s without a reply to the PING.
  longestMs: 50_000,
  find: async (testbed) => ({
    event: { type: 'connections.ended' },
    hosts: await findHostsWithDeadConnections(testbed),
  }),
  repair: (testbed, hosts) =>
    killConnectionsFromVip(
      hosts.map((host) => testbed.host(host)),
      testbed.descriptor.topology.vip.address,
    ),
};

/**
 * On attached clusters and in labs with the user's files, holdfast repairs only damage from the scenario's own faults, which fails that
 * scenario. A repair before the scenario would hide a defect.
 */
export function mayRepairStaleVipState(
  topology: Description,
  { faults }: Pick<ScenarioDefinition, 'faults'>,
  when: SteadyStateEvent['when'],
): boolean {
  if (!hasVipHolder(topology)) return false;
  return hasOwnDesign(topology) || (when !== 'before' && Object.keys(faults).length > 0);
}

/** The description of the repair that --dry-run shows. */
export const STALE_VIP_REPAIR_NOTE =
  'if some hosts still do not reach the new holder of the VIP long after the faults are healed, holdfast deletes their ARP entries for ' +
  'the VIP, or ends their connections from it. The scenario then fails';

export class StaleVipRepair {
  readonly #testbed: Testbed;
  readonly #recorder: JournalWriter;
  readonly #clock: RunClock;
  /** For each problem, the hosts that have it, and when it was first seen on each host. */
  readonly #since = new Map<StaleVipProblem, ReadonlyMap<string, number>>();
  #lastCheckMs = -Infinity;

  constructor(testbed: Testbed, recorder: JournalWriter, clock: RunClock) {
    this.#testbed = testbed;
    this.#recorder = recorder;
    this.#clock = clock;
  }

  /** Checks the hosts, and repairs those whose problem has lasted too long. Call this repeatedly while waiting for steady state. */
  async look(): Promise<void> {
    const nowMs = this.#clock.now();
    if (nowMs - this.#lastCheckMs < STALE_STATE_POLL_INTERVAL_MS) return;
    this.#lastCheckMs = nowMs;
    await Promise.all(
      [STALE_ARP_ENTRIES, DEAD_CONNECTIONS].map((problem) => this.#checkAndRepair(problem, nowMs)),
    );
  }

  async #checkAndRepair(problem: StaleVipProblem, nowMs: number): Promise<void> {
    const found = await problem.find(this.#testbed);
    const before = this.#since.get(problem);
    const since = new Map((found?.hosts ?? []).map((host) => [host, before?.get(host) ?? nowMs]));
    this.#since.set(problem, since);
    const lasting = [...since].filter(([, sinceMs]) => nowMs - sinceMs >= problem.longestMs);
    if (!found || lasting.length === 0) return;
    const hosts = lasting.map(([host]) => host);
    const forMs = nowMs - Math.max(...lasting.map(([, sinceMs]) => sinceMs));
    try {
      await problem.repair(this.#testbed, hosts);
      this.#recorder.append({ ...found.event, atMs: nowMs, hosts, forMs });
    } catch (thrown) {
      const text = `could not restore the path to the VIP on ${hosts.join(', ')}: ${asError(thrown).message}`;
      this.#recorder.append({ type: 'note', atMs: nowMs, text });
    }
  }
}
