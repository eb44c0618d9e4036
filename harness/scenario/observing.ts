// How long scenarios let a fault last. Healing it before the cluster had time to react would prove nothing.
import { impact } from '../model/impact.ts';
import { leaseTakeoverMs } from '../model/lease-election.ts';
import { etcdElectionMs, leaderTakeoverMs, NODE_MONITOR_MS, schedulingReturnsMs } from '../model/timers.ts';
import { limitOf } from '../model/worst-case.ts';
import { parseLimit } from '../judge/limits.ts';
import { noticeMs } from '../judge/scenario-view.ts';
import type { Description } from '../domain/description.ts';
import { holderLease, nodeGraceMs } from '../domain/facts.ts';
import { BYSTANDERS } from '../record/capabilities.ts';
import type { LiveState } from '../record/live-state.ts';
import { asError } from '../util/errors.ts';
import { letTimePass, waitFor } from '../util/wait.ts';
import type { ExecuteOptions } from './context.ts';

/** Beyond a limit: for clients with an open connection, which notice a move later. */
const NOTICE_MS = 4_000;
/** Clients count as served after this long without a failure. */
const CALM_MS = 1_000;
/** With longer limits, a proxy or an apiserver may send only a few requests to the lost host. */
const SPREADING = { fromLimitMs: 10_000, calmMs: 3_000 };

/** How long to measure on at the end while a probe still fails. */
const TAIL_MAX_MS = 10_000;
const LOOK_MS = 50;

export interface Observed<Known extends keyof LiveState> {
  readonly live: Pick<LiveState, Known>;
  readonly topology: Description;
  readonly signal: AbortSignal;
}

/**
 * Waits until clients of the API are served again, or the time that the design allows them has run out. Returns immediately if it promises
 * them nothing.
 * @param now the time of the run
 */
export async function outlastOutage(
  { live, topology, signal }: Observed<'clientFailedMs' | 'faults' | 'instances'>,
  now: () => number,
): Promise<void> {
  const faults = [...live.faults.values()].filter(({ injectedMs }) => injectedMs !== undefined);
  const { injectedMs, injectionMs = 0, holder } = faults.at(-1) ?? {};
  if (injectedMs === undefined) return;
  const effects = faults.flatMap(({ effect }) => effect ?? []);
  const [writes] = impact({ design: topology, vrrp: live.instances, holder }, effects, ['api-write']);
  const limitMs = (writes && limitOf(writes)) ?? 0;
  const timeoutMs = injectedMs + injectionMs + limitMs + NOTICE_MS - now();
  if (limitMs === 0 || timeoutMs <= 0) return;
  const calmMs = limitMs >= SPREADING.fromLimitMs ? SPREADING.calmMs : CALM_MS;
  await waitFor('answers to all clients', { timeoutMs, intervalMs: LOOK_MS, signal }, () => {
    // A request that hangs fails only after its timeout.
    const isCalm = now() - Math.max(injectedMs + CALM_MS, live.clientFailedMs ?? -Infinity) >= calmMs;
    return Promise.resolve(isCalm ? { done: undefined } : { missing: 'some fail' });
  }).catch(() => signal.throwIfAborted());
}

/**
 * Waits until one controller-manager has led for long enough to mark every silent node. A new leader gives each node the whole time again.
 * @param sinceMs when the fault took effect
 */
export async function outlastGracePeriod(
  { live, topology, signal }: Observed<'nodeController'>,
  sinceMs: number,
  now: () => number,
): Promise<void> {
  const neededMs = nodeGraceMs(topology) + NODE_MONITOR_MS;
  const untilMs = sinceMs + leaderTakeoverMs(topology) + neededMs + NOTICE_MS;
  while (now() < untilMs) {
    const { leadsSinceMs = sinceMs, renewedMs = now() } = live.nodeController ?? {};
    if (renewedMs - Math.max(sinceMs, leadsSinceMs) > neededMs) return;
    await letTimePass(LOOK_MS, signal);
  }
}

/** Waits until every probe succeeds, and every pod is Ready again. A timeout is not an error. */
export async function outlastFailures(live: LiveState, signal: AbortSignal, atLeastMs = 0): Promise<void> {
  const limit = { timeoutMs: Math.max(TAIL_MAX_MS, atLeastMs), intervalMs: 100, signal };
  await waitFor('success of every probe', limit, () => {
    const [failing] = [...live.failingSeries, ...live.hurtPods];
    return Promise.resolve(failing === undefined ? { done: undefined } : { missing: `${failing} fails` });
  }).catch(() => signal.throwIfAborted());
}

/**
 * From steady state, waits until a pod that was created after the healing has run, or one is created too late to keep the promise. A pending
 * pod fails only after its timeout, so `outlastFailures` does not see it.
 */
export async function outlastPendingPods(
  { live, topology, signal }: Observed<'newPods' | 'series' | 'healingMs'>,
  healedMs: number,
  now: () => number,
): Promise<void> {
  const { newPods } = live;
  if (!newPods) return;
  // The judge counts the time of the healing in the cluster's favour.
  const dueMs = now() + live.healingMs + schedulingReturnsMs(topology) + noticeMs(newPods);
  while (now() < dueMs + 2 * newPods.intervalMs) {
    const { newestMs = 0, failingSinceMs } = live.series.get(newPods.name) ?? {};
    if (newestMs >= healedMs && failingSinceMs === undefined) return;
    await letTimePass(LOOK_MS, signal);
  }
}

/**
 * Waits until another control-plane node holds the VIP, for `timeoutMs` or as long as kube-vip's lease may take to move.
 * @returns what is missing after that time, if anything
 */
export async function awaitVipMove(
  { live, topology, signal }: Observed<'vipHolders'>,
  formerHolders: readonly string[],
  timeoutMs: number,
): Promise<string | undefined> {
  const limit = { timeoutMs: Math.max(timeoutMs, leaseMs(topology)), intervalMs: LOOK_MS, signal };
  try {
    await waitFor(`move of the VIP away from ${formerHolders.join(' and ')}`, limit, () => {
      const others = live.vipHolders.filter((name) => !formerHolders.includes(name));
      return Promise.resolve(others.length > 0 ? { done: undefined } : { missing: 'no other node holds it' });
    });
    return undefined;
  } catch (thrown) {
    signal.throwIfAborted();
    return asError(thrown).message;
  }
}

function leaseMs(topology: Description): number {
  const lease = holderLease(topology);
  const isStacked = topology.hosts.some(({ roles }) => roles.includes('master') && roles.includes('etcd'));
  return lease ? leaseTakeoverMs(lease, isStacked ? etcdElectionMs(topology) : 0) : 0;
}

/** kubelet's longest pause before a restart. */
const BACK_OFF_MS = 300_000;

/** How long to wait for hurt workloads at the end; undefined if the scenario is not about them. */
export function patienceWithWorkloads({
  definition,
  limits = [],
}: Pick<ExecuteOptions, 'definition' | 'limits'>): number | undefined {
  const limit = [...(definition.limits ?? []), ...limits]
    .map(parseLimit)
    .find(({ subject }) => subject === BYSTANDERS);
  return definition.losesApi ? Math.max(BACK_OFF_MS, limit?.value ?? 0) : limit?.value;
}

/** kubelet repeats a failed report after 10 s, and a lease changes hands 15 s after the API is back. */
export const HARM_SHOWS_MS = 20_000;
