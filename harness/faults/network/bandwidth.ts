// This fault limits a host's outgoing bandwidth with a token bucket filter on its interface (tc-tbf(8)).
import type { Evidence } from '../../record/events.ts';
import { formatVerdictTime } from '../../util/text.ts';
import { type FaultCall, type FaultPlan, impairedEffect, checkEachTarget } from '../fault.ts';
import { defineHostFault } from '../undo/on-host.ts';
import { measurePingTimes, whyNetworkFaultUnsupported } from './network-evidence.ts';
import { hostAddress, networkFaultTargets } from './network-hosts.ts';
import { findInterfaceScript } from './network-isolation.ts';
import {
  checkQdiscPassedPackets,
  removeQdiscScript,
  addQdiscScript,
  qdiscSupportTest,
} from './network-queues.ts';

/** The size of the token bucket. A smaller bucket cannot sustain rates around 100 Mbit/s. */
const BURST_BYTES = 16_384;
/** The token bucket filter drops packets that would wait longer than this. */
const MAX_QUEUE_LATENCY_MS = 1000;
/** The largest payload of an IPv4 ping. Such a ping is sent in fragments. */
const MAX_PING_BYTES = 65_507;
const TARGET_PING_DELAY_MS = 300;

export const bandwidth = defineHostFault({
  name: 'bandwidth',
  summary: 'Limits the outgoing bandwidth of a host.',
  parameters: {
    rateKbit: { summary: 'bandwidth in kbit/s', default: 1000, min: 50, max: 100_000 },
  },
  effect: (plan) =>
    impairedEffect(
      networkFaultTargets(plan),
      `its outgoing bandwidth is limited to ${rateKbitOf(plan)} kbit/s`,
    ),
  replacesQueue: () => true,
  unavailable: (call) =>
    whyNetworkFaultUnsupported(call, call.targets, qdiscSupportTest(tokenBucketQdisc(call))),
  scripts: (plan) =>
    plan.targets.map((host) => ({
      host,
      inject: `${findInterfaceScript(plan, host)}\n${addQdiscScript(plan.id, tokenBucketQdisc(plan))}`,
      undo: removeQdiscScript(plan.id),
    })),
  evidence: async (call) => {
    const measured = await Promise.all(call.targets.map((host) => checkLargePingIsSlow(call, host)));
    return [
      ...(await Promise.all(call.targets.map((host) => checkQdiscPassedPackets(call, host)))),
      ...measured,
    ];
  },

  remains: checkEachTarget(checkQdiscPassedPackets),
});

function rateKbitOf({ params }: FaultPlan): number {
  return Number(params['rateKbit']);
}

function tokenBucketQdisc(plan: FaultPlan): string {
  return `tbf rate ${rateKbitOf(plan)}kbit burst ${BURST_BYTES} latency ${MAX_QUEUE_LATENCY_MS}ms`;
}

/**
 * Sends one ping that is larger than the token bucket, so that the limit must delay the reply by a known minimum. Other traffic can only
 * add to the delay or cause a drop.
 */
async function checkLargePingIsSlow(call: FaultCall, host: string): Promise<Evidence> {
  const rate = rateKbitOf(call);
  const bytes = Math.min(MAX_PING_BYTES, Math.round(BURST_BYTES + (rate * TARGET_PING_DELAY_MS) / 8));
  const leastMs = ((bytes - BURST_BYTES) * 8) / rate;
  const { observer } = call.testbed;
  const { leastMs: tookMs } = await measurePingTimes(
    observer,
    hostAddress(call.topology, host),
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
      ? `${bytes} bytes: no answer within 2 s`
      : `${bytes} bytes took ${formatVerdictTime(tookMs)}; expected at least ${formatVerdictTime(leastMs)} at ${rate} kbit/s`,
  };
}
