// Determines which nodes are alive from their leases. A dead node stays Ready for most of a minute, so only a new heartbeat proves that a
// node is alive.
import { listAt } from '../../kube/calls.ts';
import type { Api } from '../../kube/client.ts';
import { lastHeartbeatMs, type RenewedObject } from '../../domain/heartbeats.ts';
import { type Heartbeats, isUnread, type Section } from '../../domain/snapshot.ts';
import { Coverage } from '../inspection/coverage.ts';

const LEASES = '/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases';
/** kubelet renews its lease four times per lease duration, and retries a failed renewal. */
const RENEWALS = 4;
const ALLOWANCE_MS = 5_000;
const MAX_WAIT_MS = 60_000;

/**
 * Reads the node leases as a baseline. Each lease is later compared only with its own earlier value, because the clocks of nodes may be
 * wrong.
 * @returns a function that reads the leases again and reports which nodes have renewed theirs
 */
export async function listenForHeartbeats(api: Api): Promise<() => Promise<Section<Heartbeats>>> {
  const read = (): Promise<Section<readonly Lease[]>> =>
    new Coverage().read('the heartbeats of nodes', () => listAt(api, LEASES, leaseOf), 'list leases');
  const first = await read();
  if (isUnread(first)) return () => Promise.resolve(first);
  const fromMs = performance.now();
  const before = new Map(first.map(({ node, renewedMs }) => [node, renewedMs]));
  return async () => {
    const waitedMs = performance.now() - fromMs;
    const leases = await read();
    if (isUnread(leases)) return leases;
    const isRenewed = ({ node, renewedMs }: Lease): boolean => renewedMs > (before.get(node) ?? 0);
    const others = leases.filter((one) => !isRenewed(one));
    const names = (some: readonly Lease[]): string[] => some.map(({ node }) => node);
    return {
      alive: names(leases.filter(isRenewed)),
      silent: names(others.filter(({ dueMs }) => dueMs <= waitedMs)),
      awaited: waitedMs > MAX_WAIT_MS ? [] : names(others.filter(({ dueMs }) => dueMs > waitedMs)),
    };
  };
}

interface Lease {
  readonly node: string;
  readonly renewedMs: number;
  /** The longest expected time between two renewals. */
  readonly dueMs: number;
}

function leaseOf(lease: RenewedObject): Lease {
  const dueMs = (1000 * (lease.spec?.leaseDurationSeconds ?? 40)) / RENEWALS + ALLOWANCE_MS;
  return { node: lease.metadata?.name ?? '', renewedMs: lastHeartbeatMs(lease), dueMs };
}
