// This fault limits a host's outgoing bandwidth with a token bucket filter on its interface (tc-tbf(8)).
import type { Evidence } from '../../record/events.ts';
import { type FaultCall, type FaultPlan, impaired, onEachTarget } from '../fault.ts';
import { onHosts } from '../undo/on-host.ts';
import { ping, refusalOf } from './network-evidence.ts';
import { addressOf, ownTargets } from './network-hosts.ts';
import { findInterface } from './network-isolation.ts';
import { checkQueue, clearQueue, layQueue, queueRehearsal } from './network-queues.ts';

/** The size of the token bucket. A smaller bucket cannot sustain rates around 100 Mbit/s. */
const BURST_BYTES = 16_384;
/** The token bucket filter drops packets that would wait longer than this. */
const LONGEST_WAIT_MS = 1000;
/** The largest payload of an IPv4 ping. Such a ping is sent in fragments. */
const LARGEST_PING_BYTES = 65_507;
const MEASURED_MS = 300;

export const bandwidth = onHosts({
  name: 'bandwidth',
  summary: 'Limits the outgoing bandwidth of a host.',
  parameters: {
    rateKbit: { summary: 'bandwidth in kbit/s', default: 1000, min: 50, max: 100_000 },
  },
  effect: (plan) => impaired(ownTargets(plan), `its outgoing bandwidth is limited to ${rateOf(plan)} kbit/s`),
  replacesQueue: () => true,
  unavailable: (call) => refusalOf(call, call.targets, queueRehearsal(bucketOf(call))),
  scripts: (plan) =>
    plan.targets.map((host) => ({
      host,
      inject: `${findInterface(plan, host)}\n${layQueue(plan.id, bucketOf(plan))}`,
      undo: clearQueue(plan.id),
    })),
  evidence: async (call) => {
    const measured = await Promise.all(call.targets.map((host) => checkPingTime(call, host)));
    return [...(await Promise.all(call.targets.map((host) => checkQueue(call, host)))), ...measured];
  },

  remains: onEachTarget(checkQueue),
});

function rateOf({ params }: FaultPlan): number {
  return Number(params['rateKbit']);
}

function bucketOf(plan: FaultPlan): string {
  return `tbf rate ${rateOf(plan)}kbit burst ${BURST_BYTES} latency ${LONGEST_WAIT_MS}ms`;
}

/**
 * Sends one ping that is larger than the token bucket, so that the limit must delay the reply by a known minimum. Other traffic can only
 * add to the delay or cause a drop.
 */
async function checkPingTime(call: FaultCall, host: string): Promise<Evidence> {
  const rate = rateOf(call);
  const bytes = Math.min(LARGEST_PING_BYTES, Math.round(BURST_BYTES + (rate * MEASURED_MS) / 8));
  const leastMs = ((bytes - BURST_BYTES) * 8) / rate;
  const { observer } = call.testbed;
  const { leastMs: tookMs } = await ping(
    observer,
    addressOf(call.topology, host),
    1,
    '-W',
    '2',
    '-s',
    String(bytes),
  );
  return {
    witness: `ping from ${observer.name}`,
    holds: Number.isNaN(tookMs) || tookMs >= leastMs * 0.9,
    detail: Number.isNaN(tookMs)
      ? `${bytes} bytes: no answer within 2000 ms`
      : `${bytes} bytes took ${tookMs} ms; expected at least ${Math.round(leastMs)} ms at ${rate} kbit/s`,
  };
}
