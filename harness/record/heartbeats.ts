// The journal events about kubelets as clients of the API.
import type { RunTimestamp } from '../util/clock.ts';

/** A node's Lease was first seen, or has been renewed. Absent in older records, and before Kubernetes v1.14. */
export interface HeartbeatEvent extends RunTimestamp {
  readonly type: 'heartbeat';
  readonly node: string;
  /** The interval at which this kubelet renews its Lease. */
  readonly everyMs: number;
  /** The time since the previous renewal arrived. A long watch leaves out those that came in time. */
  readonly gapMs?: number | undefined;
}

/** What holdfast found on a node whose heartbeat was overdue. */
export interface SilentNodeExamined extends RunTimestamp {
  readonly type: 'node.examined';
  readonly node: string;
  /** The URL in kubelet's kubeconfig. */
  readonly server: string;
  /** Whether a new connection from the node to that server got an answer. */
  readonly isReachable: boolean;
  /** The node's established connections to the ports of the API. A peer is an address with a port. */
  readonly connections: readonly { readonly program: string; readonly peer: string }[];
}

/** kubelet adds up to 4 % to its interval, and the renewal needs some time to arrive. */
const LATE_HEARTBEAT_FACTOR = 1.2;

export function isLateHeartbeat({ everyMs, gapMs = 0 }: Pick<HeartbeatEvent, 'everyMs' | 'gapMs'>): boolean {
  return gapMs > LATE_HEARTBEAT_FACTOR * everyMs;
}
