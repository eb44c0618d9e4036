// Which nodes are alive. A node stays Ready for most of a minute after it has died, so only a new heartbeat proves it.
import { listAt } from '../../kube/calls.ts';
import type { Api } from '../../kube/client.ts';
import { lastHeartbeatMs, type RenewedObject } from '../../domain/heartbeats.ts';
import { type Heartbeats, isUnread, type Section } from '../../domain/snapshot.ts';
import { Coverage } from '../inspection/coverage.ts';

const LEASES = '/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases';
/** kubelet renews its lease four times within its duration, and tries again if that fails. */
const RENEWALS = 4;
const ALLOWANCE_MS = 5_000;
const MAX_WAIT_MS = 60_000;

/** Compares each lease only with its own former value, because the clocks of nodes may be wrong. @returns what reads them again */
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
  /** The longest time between two renewals. */
  readonly dueMs: number;
}

function leaseOf(lease: RenewedObject): Lease {
  const dueMs = (1000 * (lease.spec?.leaseDurationSeconds ?? 40)) / RENEWALS + ALLOWANCE_MS;
  return { node: lease.metadata?.name ?? '', renewedMs: lastHeartbeatMs(lease), dueMs };
}
