// The waits that decide how long a fault lasts. A fault that is healed before the cluster had time to react would prove nothing.
import type { Description } from '../domain/description.ts';
import { vipHolderLease } from '../domain/facts.ts';
import type { SnapshotWithDesign } from '../domain/snapshot.ts';
import { parseLimit } from '../judge/promise/limits.ts';
import { probeDetectionMs } from '../judge/timeline/scenario-view.ts';
import { impact } from '../model/impact.ts';
import { leaseTakeoverMs } from '../model/lease-election.ts';
import { maxEtcdElectionMs, schedulingRecoveryMs } from '../model/timers.ts';
import { allowedOutageMs } from '../model/worst-case.ts';
import { BYSTANDERS_LIMIT_SUBJECT } from '../record/capabilities.ts';
import { MAX_PAUSE_MS } from '../record/failure-groups.ts';
import type { LiveState } from '../record/live-state.ts';
import { asError } from '../util/errors.ts';
import { sleepFor, waitFor } from '../util/wait.ts';
import type { ExecuteScenarioOptions } from './context.ts';

/** Extra waiting time after a promised limit, because clients with an open connection notice a failover late. */
export const CLIENT_NOTICE_MARGIN_MS = 4_000;
/** Clients count as served again after this long without a failed request. */
const QUIET_PERIOD_MS = 1_000;
/**
 * For limits from `fromLimitMs` on, the quiet period is longer, because a proxy or an apiserver may send only a few of its requests to the
 * lost host.
 */
const LONG_LIMIT_QUIET_PERIOD = { fromLimitMs: 10_000, calmMs: 3_000 };

/** How long the end of a scenario waits for any probe or pod. Only the outage of a client keeps it waiting longer. */
const MAX_FINAL_WAIT_MS = 10_000;
const POLL_INTERVAL_MS = 100;

export interface LiveWaitContext<Known extends keyof LiveState> {
  readonly live: Pick<LiveState, Known>;
  readonly topology: Description;
  readonly signal: AbortSignal;
}

/**
 * Waits until the API's clients are served again, or until the longest outage that the design allows has passed. If the design promises
 * nothing, the user's limit takes its place. At a slow pace, probes need longer to show both a failure and its end.
 * @param now returns the current time on the run's clock
 * @param hasFailed ends the wait early; it gets the time of the last injection
 * @param userLimitMs returns the limit for the API in this scenario, if there is one
 */
export async function waitForOutageToEnd(
  {
    live,
    signal,
  }: Omit<LiveWaitContext<'clientFailedMs' | 'clientProbes' | 'faults' | 'instances' | 'series'>, 'topology'>,
  cluster: SnapshotWithDesign,
  now: () => number,
  hasFailed: (injectedMs: number) => boolean = () => false,
  userLimitMs: () => number | undefined = () => undefined,
): Promise<void> {
  const faults = [...live.faults.values()].filter(({ injectedMs }) => injectedMs !== undefined);
  const { injectedMs, injectionMs = 0, holder } = faults.at(-1) ?? {};
  if (injectedMs === undefined) return;
  const effects = faults.flatMap(({ effect }) => effect ?? []);
  const [writes] = impact({ ...cluster, vrrp: live.instances, holder }, effects, ['api-write']);
  const mayRecover = writes !== undefined && writes.works === undefined;
  const limitMs = (writes && allowedOutageMs(writes)) ?? (mayRecover ? userLimitMs() : undefined) ?? 0;
  const probes = live.clientProbes;
  const marginMs = Math.max(CLIENT_NOTICE_MARGIN_MS, ...probes.map(probeDetectionMs));
  const [fromMs, dueMs] = [now(), injectedMs + injectionMs + limitMs + marginMs];
  if (limitMs === 0) return;
  const quietMs = Math.max(
    limitMs >= LONG_LIMIT_QUIET_PERIOD.fromLimitMs ? LONG_LIMIT_QUIET_PERIOD.calmMs : QUIET_PERIOD_MS,
    ...probes.map(({ intervalMs }) => 2 * intervalMs),
  );
  // The quiet period starts some time after the injection, because a hanging request fails only after its timeout.
  const earliestMs = injectedMs + Math.max(QUIET_PERIOD_MS, ...probes.map((one) => one.timeoutMs));
  const endsWithin = async (timeoutMs: number): Promise<boolean> =>
    timeoutMs > 0 &&
    waitFor('answers to all clients', { timeoutMs, intervalMs: POLL_INTERVAL_MS, signal }, () => {
      const isQuiet = now() - Math.max(earliestMs, live.clientFailedMs ?? -Infinity) >= quietMs;
      return Promise.resolve(isQuiet || hasFailed(injectedMs) ? { done: true } : { missing: 'some fail' });
    }).catch(() => {
      signal.throwIfAborted();
      return false;
    });
  if (await endsWithin(dueMs - fromMs)) return;
  // An outage that began late and covers most of the fault is judged by its own length, so it needs the whole limit too.
  const reachedMs = Math.max(fromMs, dueMs);
  const startsMs = probes
    .flatMap(({ name }) => live.series.get(name)?.failingSinceMs ?? [])
    .filter((startMs) => startMs < (injectedMs + reachedMs) / 2);
  await endsWithin(Math.max(...startsMs) + limitMs + marginMs - reachedMs);
}

/** Waits until the outage of every probe is over and every pod is Ready again. A timeout does not throw. */
export async function waitForProbesToSucceed(
  live: LiveState,
  signal: AbortSignal,
  atLeastMs = 0,
): Promise<void> {
  const limit = { timeoutMs: Math.max(MAX_FINAL_WAIT_MS, atLeastMs), intervalMs: 100, signal };
  await waitFor('success of every probe', limit, () => {
    const [failing] = [...live.failingSeries, ...live.hurtPods];
    return Promise.resolve(failing === undefined ? { done: undefined } : { missing: `${failing} fails` });
  }).catch(() => signal.throwIfAborted());
  // Failures that stopped just before the timeout still need the pause that ends their outage.
  await waitFor('end of every outage', { ...limit, timeoutMs: MAX_PAUSE_MS + QUIET_PERIOD_MS }, () =>
    Promise.resolve(
      live.recoveringSeries.length > 0 ? { missing: 'some probes failed recently' } : { done: undefined },
    ),
  ).catch(() => signal.throwIfAborted());
}

/** If the last pod that ran is no older than this, at most one pod is pending. */
const MAX_POD_AGE_INTERVALS = 1.6;

/**
 * Waits until a probe pod that was created after the healing has run, or until the promised time for that has passed. Call this in steady
 * state. `waitForProbesToSucceed` cannot do this, because a pending pod counts as failed only after its timeout.
 */
export async function waitForNewPodsToRun(
  { live, topology, signal }: LiveWaitContext<'newPods' | 'series' | 'healingMs'>,
  healedMs: number,
  now: () => number,
): Promise<void> {
  const { newPods } = live;
  if (!newPods) return;
  // The healing time is added because the judge adds it to the limit too.
  const dueMs = now() + live.healingMs + schedulingRecoveryMs(topology) + probeDetectionMs(newPods);
  for (let nowMs = now(); nowMs < dueMs + 2 * newPods.intervalMs; nowMs = now()) {
    const { newestMs = 0, failingSinceMs } = live.series.get(newPods.name) ?? {};
    // Pods can get stuck after one has run, as when the VIP returns. They would fail only while the measurement stops.
    const isRecent = nowMs - newestMs < MAX_POD_AGE_INTERVALS * newPods.intervalMs;
    if (newestMs >= healedMs && isRecent && failingSinceMs === undefined) return;
    await sleepFor(POLL_INTERVAL_MS, signal);
  }
}

/**
 * Waits until another control-plane node holds the VIP, for `timeoutMs` or for as long as kube-vip's lease may take to move, whichever is
 * longer.
 * @returns the timeout message, or undefined if the VIP has moved
 */
export async function awaitVipMove(
  { live, topology, signal }: LiveWaitContext<'vipHolders'>,
  formerHolders: readonly string[],
  timeoutMs: number,
): Promise<string | undefined> {
  const limit = {
    timeoutMs: Math.max(timeoutMs, vipLeaseTakeoverMs(topology)),
    intervalMs: POLL_INTERVAL_MS,
    signal,
  };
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

function vipLeaseTakeoverMs(topology: Description): number {
  const lease = vipHolderLease(topology);
  const isStacked = topology.hosts.some(({ roles }) => roles.includes('master') && roles.includes('etcd'));
  return lease ? leaseTakeoverMs(lease, isStacked ? maxEtcdElectionMs(topology) : 0) : 0;
}

/** The longest back-off of kubelet before it restarts a container. */
const KUBELET_MAX_BACKOFF_MS = 300_000;

/**
 * Returns how long a scenario waits at its end for affected workloads to recover, or undefined if the scenario does not judge workloads.
 */
export function workloadRecoveryTimeoutMs({
  definition,
  limits = [],
}: Pick<ExecuteScenarioOptions, 'definition' | 'limits'>): number | undefined {
  const limit = [...(definition.limits ?? []), ...limits]
    .map(parseLimit)
    .find(({ subject }) => subject === BYSTANDERS_LIMIT_SUBJECT);
  return definition.losesApi ? Math.max(KUBELET_MAX_BACKOFF_MS, limit?.value ?? 0) : limit?.value;
}

/**
 * Harm to workloads may show this late: kubelet retries a failed status report after 10 s, and a lease changes its holder 15 s after the
 * API is back.
 */
export const WORKLOAD_HARM_DELAY_MS = 20_000;
