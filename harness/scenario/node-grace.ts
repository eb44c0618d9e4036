// Waits until Kubernetes has marked the nodes that a fault has silenced.
import { nodeGraceMs } from '../domain/facts.ts';
import { leaderTakeoverMs, NODE_MONITOR_PERIOD_MS } from '../model/timers.ts';
import { sleepFor } from '../util/wait.ts';
import { CLIENT_NOTICE_MARGIN_MS, type LiveWaitContext } from './observing.ts';

const POLL_INTERVAL_MS = 100;

/** The time of each node's last heartbeat, on the node's own clock. */
type Heartbeats = ReadonlyMap<string, number>;

interface NodeGraceContext extends LiveWaitContext<
  'nodeController' | 'nodesNotReady' | 'series' | 'failingSeries'
> {
  readonly readHeartbeats: () => Promise<Heartbeats>;
}

/**
 * Waits until one controller-manager has led for long enough to mark every unresponsive node as NotReady. A new leader restarts the grace
 * period of each node.
 *
 * The wait ends earlier if nothing is left to happen: a node has been marked, and in the second half of the period every other node has
 * sent a heartbeat and no client has lost a request.
 * @param sinceMs the time at which the fault took effect
 */
export async function waitForNodeGracePeriod(
  context: NodeGraceContext,
  sinceMs: number,
  now: () => number,
): Promise<void> {
  const { live, topology, signal } = context;
  const neededMs = nodeGraceMs(topology) + NODE_MONITOR_PERIOD_MS;
  const untilMs = sinceMs + leaderTakeoverMs(topology) + neededMs + CLIENT_NOTICE_MARGIN_MS;
  let isSettled: (() => Promise<boolean>) | undefined;
  while (now() < untilMs) {
    const { leadsSinceMs = sinceMs, renewedMs = now() } = live.nodeController ?? {};
    const passedMs = renewedMs - Math.max(sinceMs, leadsSinceMs);
    if (passedMs > neededMs) return;
    isSettled = passedMs > neededMs / 2 ? (isSettled ?? (await watchSecondHalf(context))) : undefined;
    if (await isSettled?.()) return;
    await sleepFor(POLL_INTERVAL_MS, signal);
  }
}

async function watchSecondHalf({ live, readHeartbeats }: NodeGraceContext): Promise<() => Promise<boolean>> {
  const before = await readHeartbeats().catch(() => undefined);
  let marked = live.nodesNotReady.length;
  let hasClientFailed = false;
  return async () => {
    // The apiserver and the etcd member of a lost host fail until it returns.
    hasClientFailed ||= live.failingSeries.some(
      (name) => !['apiserver', 'etcd'].includes(live.series.get(name)?.capability ?? ''),
    );
    if (!before?.size || hasClientFailed || live.nodesNotReady.length <= marked) return false;
    marked = live.nodesNotReady.length;
    const after = await readHeartbeats().catch(() => before);
    return [...before].every(
      ([node, atMs]) => live.nodesNotReady.includes(node) || (after.get(node) ?? 0) > atMs,
    );
  };
}
