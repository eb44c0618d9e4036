// This fault delays the packets that a host sends (tc-netem(8)). Not every kernel has netem.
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

const PING_COUNT = 5;

export const delay = defineHostFault({
  name: 'delay',
  summary: 'Delays the packets that a host sends.',
  parameters: {
    delayMs: { summary: 'delay in milliseconds', default: 100, min: 1, max: 2000 },
    jitterMs: { summary: 'random variation of the delay in milliseconds', default: 0, min: 0, max: 2000 },
  },
  effect: (plan) =>
    impairedEffect(networkFaultTargets(plan), `its outgoing packets are delayed by ${describeDelay(plan)}`),
  replacesQueue: () => true,
  unavailable: async (call) => {
    const refusal = await whyNetworkFaultUnsupported(call, call.targets, qdiscSupportTest(netemQdisc(call)));
    return refusal === undefined ? undefined : `packets cannot be delayed with netem (${refusal})`;
  },
  scripts: (plan) =>
    plan.targets.map((host) => ({
      host,
      inject: `${findInterfaceScript(plan, host)}\n${addQdiscScript(plan.id, netemQdisc(plan))}`,
      undo: removeQdiscScript(plan.id),
    })),
  evidence: checkEachTarget(checkPingsAreDelayed),

  remains: checkEachTarget(checkQdiscPassedPackets),
});

function delayParamsOf({ params }: FaultPlan): { readonly delayMs: number; readonly jitterMs: number } {
  return { delayMs: Number(params['delayMs']), jitterMs: Number(params['jitterMs']) };
}

function describeDelay(plan: FaultPlan): string {
  const { delayMs, jitterMs } = delayParamsOf(plan);
  return jitterMs === 0 ? `${delayMs} ms` : `${delayMs} ± ${jitterMs} ms`;
}

function netemQdisc(plan: FaultPlan): string {
  const { delayMs, jitterMs } = delayParamsOf(plan);
  return `netem delay ${delayMs}ms${jitterMs === 0 ? '' : ` ${jitterMs}ms`}`;
}

/** The qdisc delays every reply, so even the fastest ping must take at least the delay minus the jitter. */
async function checkPingsAreDelayed(call: FaultCall, host: string): Promise<Evidence> {
  const { delayMs, jitterMs } = delayParamsOf(call);
  const { observer } = call.testbed;
  const address = hostAddress(call.topology, host);
  const { leastMs, meanMs } = await measurePingTimes(observer, address, PING_COUNT, '-W', '3');
  return {
    witness: `${PING_COUNT} pings from ${observer.name}`,
    holds: leastMs >= Math.max(0, delayMs - jitterMs) && meanMs >= delayMs / 2,
    detail: `${host} answered after ${formatVerdictTime(meanMs)} on average, at least ${formatVerdictTime(leastMs)}`,
  };
}
