// Models kube-vip in ARP mode: the control-plane node that holds its lease has the VIP. kube-vip uses the apiserver on its own host; if it
// cannot renew the lease, it gives up the address and restarts (kube-vip, pkg/cluster; client-go, tools/leaderelection).
import type { KubeVipLease } from '../domain/description.ts';
import { budgetOf } from './budget.ts';
import type { Damage } from './damage.ts';
import { keepsAddress, type VipOutcome } from './election.ts';
import type { Budget } from './schema.ts';

/** client-go looks at the lease every retry period with a jitter factor of 1.2: after 1 to 2.2 times the period. */
const LOOKS = 1 + 1.2;
/** Adding the address and telling the network, on a busy machine. */
const ALLOWANCE_MS = 1_000;

/**
 * Longest time from the loss of the holder until another node has the VIP. That node may see the last renewal one look late, and
 * the end of the lease another one.
 * @param electionMs of etcd, if that may lose its leader: until it has another one, the last renewal cannot be read
 */
export function leaseBudget({ durationS, retryPeriodS }: KubeVipLease, electionMs = 0): Budget {
  return budgetOf([
    ...(electionMs === 0 ? [] : [{ name: 'election of etcd', ms: electionMs }]),
    { name: 'lease duration', ms: 1000 * durationS },
    { name: `two looks at the lease (2 × ${LOOKS} × retry period)`, ms: 1000 * 2 * LOOKS * retryPeriodS },
    { name: 'takeover allowance', ms: ALLOWANCE_MS },
  ]);
}

export function leaseTakeoverMs(lease: KubeVipLease, electionMs = 0): number {
  return leaseBudget(lease, electionMs).totalMs;
}

/** The nodes that can take over; empty if it is uncertain that one of them does. */
export function leaseTakers(outcomes: readonly VipOutcome[], holder: string): readonly string[] {
  const isSure = outcomes.every(({ masters }) => masters.length > 0 && !masters.includes(holder));
  return isSure ? [...new Set(outcomes.flatMap(({ masters }) => masters))] : [];
}

/** @returns all possible outcomes: any node that can write to the API may take over */
export function leaseOutcomes(
  masters: readonly string[],
  holder: string,
  damage: Damage,
  serves: (master: string) => boolean | undefined,
): readonly VipOutcome[] {
  const canHold = (host: string): boolean | undefined => damage.runsProcess(host, 'kube-vip') && serves(host);
  const left = keepsAddress(holder, damage, 'kube-vip') ? [holder] : [];
  const holds = canHold(holder);
  const stays = { masters: [holder], holders: [holder] };
  if (holds === true) return [stays];
  const takers = masters.filter((host) => host !== holder && canHold(host) !== false);
  const isTaken = takers.some((host) => canHold(host) === true);
  return [
    ...(holds === undefined ? [stays] : []),
    ...takers.map((host) => ({ masters: [host], holders: [host, ...left] })),
    ...(isTaken ? [] : [{ masters: [], holders: left }]),
  ];
}
