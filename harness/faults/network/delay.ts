// This fault delays the packets that a host sends (tc-netem(8)). Not every kernel has netem.
import type { Evidence } from '../../record/events.ts';
import { type FaultCall, type FaultPlan, impaired, onEachTarget } from '../fault.ts';
import { onHosts } from '../undo/on-host.ts';
import { ping, refusalOf } from './network-evidence.ts';
import { addressOf, ownTargets } from './network-hosts.ts';
import { findInterface } from './network-isolation.ts';
import { checkQueue, clearQueue, layQueue, queueRehearsal } from './network-queues.ts';

const PINGS = 5;

export const delay = onHosts({
  name: 'delay',
  summary: 'Delays the packets that a host sends.',
  parameters: {
    delayMs: { summary: 'delay in milliseconds', default: 100, min: 1, max: 2000 },
    jitterMs: { summary: 'random variation of the delay in milliseconds', default: 0, min: 0, max: 2000 },
  },
  effect: (plan) => impaired(ownTargets(plan), `its outgoing packets are delayed by ${inWords(plan)}`),
  replacesQueue: () => true,
  unavailable: async (call) => {
    const refusal = await refusalOf(call, call.targets, queueRehearsal(netemOf(call)));
    return refusal === undefined ? undefined : `packets cannot be delayed with netem (${refusal})`;
  },
  scripts: (plan) =>
    plan.targets.map((host) => ({
      host,
      inject: `${findInterface(plan, host)}\n${layQueue(plan.id, netemOf(plan))}`,
      undo: clearQueue(plan.id),
    })),
  evidence: onEachTarget(checkPingTime),

  remains: onEachTarget(checkQueue),
});

function numbersOf({ params }: FaultPlan): { readonly delayMs: number; readonly jitterMs: number } {
  return { delayMs: Number(params['delayMs']), jitterMs: Number(params['jitterMs']) };
}

function inWords(plan: FaultPlan): string {
  const { delayMs, jitterMs } = numbersOf(plan);
  return jitterMs === 0 ? `${delayMs} ms` : `${delayMs} ± ${jitterMs} ms`;
}

function netemOf(plan: FaultPlan): string {
  const { delayMs, jitterMs } = numbersOf(plan);
  return `netem delay ${delayMs}ms${jitterMs === 0 ? '' : ` ${jitterMs}ms`}`;
}

/** The qdisc delays every reply, so even the fastest ping must take at least the delay minus the jitter. */
async function checkPingTime(call: FaultCall, host: string): Promise<Evidence> {
  const { delayMs, jitterMs } = numbersOf(call);
  const { observer } = call.testbed;
  const address = addressOf(call.topology, host);
  const { leastMs, meanMs } = await ping(observer, address, PINGS, '-W', '3');
  return {
    witness: `${PINGS} pings from ${observer.name}`,
    holds: leastMs >= Math.max(0, delayMs - jitterMs) && meanMs >= delayMs / 2,
    detail: `${host} answered after ${meanMs} ms on average, at least ${leastMs} ms`,
  };
}
