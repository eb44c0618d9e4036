// Determines which nodes are alive from their leases. A dead node stays Ready for most of a minute, so only a new heartbeat proves that a
// node is alive.
import { listObjectsAtPath } from '../../kube/calls.ts';
import type { KubeApi } from '../../kube/client.ts';
import { lastHeartbeatMs, type LeaseLikeObject } from '../../domain/heartbeats.ts';
import { type NodesByHeartbeat, isUnread, type SnapshotSection } from '../../domain/snapshot.ts';
import { InspectionCoverage } from '../inspection/coverage.ts';

const NODE_LEASES_PATH = '/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases';
/** kubelet renews its lease four times per lease duration, and retries a failed renewal. */
const RENEWALS_PER_LEASE_DURATION = 4;
const RENEWAL_TOLERANCE_MS = 5_000;
const MAX_HEARTBEAT_WAIT_MS = 60_000;

/**
 * Reads the node leases as a baseline. Each lease is later compared only with its own earlier value, because the clocks of nodes may be
 * wrong.
 * @returns a function that reads the leases again and reports which nodes have renewed theirs
 */
export async function listenForHeartbeats(
  api: KubeApi,
): Promise<() => Promise<SnapshotSection<NodesByHeartbeat>>> {
  const read = (): Promise<SnapshotSection<readonly NodeLease[]>> =>
    new InspectionCoverage().read(
      'the heartbeats of nodes',
      () => listObjectsAtPath(api, NODE_LEASES_PATH, toNodeLease),
      'list leases',
    );
  const first = await read();
  if (isUnread(first)) return () => Promise.resolve(first);
  const fromMs = performance.now();
  const before = new Map(first.map(({ node, renewedMs }) => [node, renewedMs]));
  return async () => {
    const waitedMs = performance.now() - fromMs;
    const leases = await read();
    if (isUnread(leases)) return leases;
    const isRenewed = ({ node, renewedMs }: NodeLease): boolean => renewedMs > (before.get(node) ?? 0);
    const others = leases.filter((one) => !isRenewed(one));
    const names = (some: readonly NodeLease[]): string[] => some.map(({ node }) => node);
    return {
      alive: names(leases.filter(isRenewed)),
      silent: names(others.filter(({ dueMs }) => dueMs <= waitedMs)),
      awaited: waitedMs > MAX_HEARTBEAT_WAIT_MS ? [] : names(others.filter(({ dueMs }) => dueMs > waitedMs)),
    };
  };
}

interface NodeLease {
  readonly node: string;
  readonly renewedMs: number;
  /** The longest expected time between two renewals. */
  readonly dueMs: number;
}

function toNodeLease(lease: LeaseLikeObject): NodeLease {
  const dueMs =
    (1000 * (lease.spec?.leaseDurationSeconds ?? 40)) / RENEWALS_PER_LEASE_DURATION + RENEWAL_TOLERANCE_MS;
  return { node: lease.metadata?.name ?? '', renewedMs: lastHeartbeatMs(lease), dueMs };
}
