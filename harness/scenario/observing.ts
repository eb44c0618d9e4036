// How long scenarios let a fault last. Healing it before the cluster had time to react would prove nothing.
import { balancerOf, etcdMembersOf, vipLease } from '../design/facts.ts';
import { hostsWithRole, type Topology } from '../design/topology.ts';
import { leaseTakeoverMs } from '../judge/expectations/lease-election.ts';
import { ETCD_CLIENT_GIVES_UP_MS, etcdElectionMs } from '../judge/expectations/timers.ts';
import { THROUGH_VIP } from '../record/capabilities.ts';
import type { LiveState } from '../record/live-state.ts';
import { asError } from '../util/errors.ts';
import { letTimePass, waitFor } from '../util/wait.ts';

/** Clients with an open connection notice the move later. */
const SETTLES_MS = 3_000;

interface Watched {
  readonly live: Pick<LiveState, 'failingSinceMs' | 'vipHolders' | 'series'>;
  readonly topology: Topology;
  readonly signal: AbortSignal;
}

/** Waits while the probes keep running. Clients that are cut off get as long as the cluster may take to serve them again. */
export async function observe(watched: Watched, durationMs: number): Promise<void> {
  await letTimePass(durationMs, watched.signal);
  await outlastLease(watched);
  await outlastSpreading(watched);
}

/**
 * How long a part of the requests can still go to a lost host, although others are answered: from a proxy in front of the apiservers, and
 * from apiservers that use the etcd members of other control-plane nodes.
 */
function spreadingMs(topology: Topology): number {
  const masters = hostsWithRole(topology, 'master').map(({ name }) => name);
  const usesOthers = masters.some((master) =>
    etcdMembersOf(topology, master)?.some((member) => member !== master && masters.includes(member)),
  );
  const { noticeMs, hungMs } = balancerOf(topology) ?? {};
  const ofProxy = [noticeMs, hungMs].filter((ms) => typeof ms === 'number');
  return Math.max(usesOthers ? etcdElectionMs(topology) + ETCD_CLIENT_GIVES_UP_MS : 0, ...ofProxy);
}

async function outlastSpreading({ live, topology, signal }: Watched): Promise<void> {
  const longestMs = spreadingMs(topology);
  if (longestMs === 0) return;
  const limit = { timeoutMs: longestMs + SETTLES_MS, intervalMs: 50, signal };
  let seen = { failures: 0, sinceMs: performance.now() };
  await waitFor('answers to all clients', limit, () => {
    const clients = [...live.series.values()].filter(({ capability }) => THROUGH_VIP.has(capability));
    const failures = clients.reduce((sum, one) => sum + one.failures, 0);
    if (failures > seen.failures) seen = { failures, sinceMs: performance.now() };
    const isCalm = performance.now() - seen.sinceMs >= SETTLES_MS;
    return Promise.resolve(isCalm ? { done: undefined } : { missing: 'some fail' });
  }).catch(() => signal.throwIfAborted());
}

async function outlastLease({ live, topology, signal }: Watched): Promise<void> {
  const limit = { timeoutMs: leaseMs(topology), intervalMs: 100, signal };
  const isDown = (): boolean => live.failingSinceMs() !== undefined;
  if (limit.timeoutMs === 0 || !isDown()) return;
  await waitFor('response of the API', limit, () =>
    Promise.resolve(isDown() ? { missing: 'no response' } : { done: undefined }),
  ).catch(() => signal.throwIfAborted());
  await letTimePass(SETTLES_MS, signal);
}

/**
 * Waits until another control-plane node holds the VIP, for `timeoutMs` or as long as kube-vip's lease may take to move.
 * @returns what is missing after that time, if anything
 */
export async function awaitVipMove(
  { live, topology, signal }: Watched,
  formerHolders: readonly string[],
  timeoutMs: number,
): Promise<string | undefined> {
  const limit = { timeoutMs: Math.max(timeoutMs, leaseMs(topology)), intervalMs: 50, signal };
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

function leaseMs(topology: Topology): number {
  const lease = vipLease(topology);
  const isStacked = topology.hosts.some(({ roles }) => roles.includes('master') && roles.includes('etcd'));
  return lease ? leaseTakeoverMs(lease, isStacked ? etcdElectionMs(topology) : 0) : 0;
}
