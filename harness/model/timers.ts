// The timers of Kubernetes and etcd that predictions depend on, with their sources. The VRRP timers are in domain/vrrp.ts.
import type { ClusterTimers, Description } from '../domain/description.ts';
import { clusterTimerOf } from '../domain/facts.ts';
import { sumOfTermsMs, limitTerm, type TimeLimitTerms } from './time-limit.ts';

/**
 * Returns Infinity if the timer is unknown. The API then gets a fallback limit (worst-case.ts), and no other verdict is based on the timer.
 */
function timerMsOrInfinity(description: Description, name: keyof ClusterTimers): number {
  return clusterTimerOf(description, name)?.value ?? Infinity;
}

/**
 * An etcd follower without a leader starts an election after a random time between one and two election timeouts. The result allows for one
 * split vote.
 */
export function maxEtcdElectionMs(description: Description): number {
  return 2 * 2 * timerMsOrInfinity(description, 'etcdElection');
}

/** Returns how long etcd waits for a request, such as a write that was sent to a lost leader (etcd, server/config: ReqTimeout). */
export function etcdRequestTimeoutMs(electionTimeoutMs: number): number {
  return 5_000 + 2 * electionTimeoutMs;
}

/** An etcd member that is asked to stop waits up to one request timeout for its clients, and remains the leader during that time. */
export function etcdShutdownMs(description: Description): number {
  return etcdRequestTimeoutMs(timerMsOrInfinity(description, 'etcdElection'));
}

/**
 * How long kube-apiserver's etcd client keeps using an unreachable member: it sends a keepalive after 30 s, which times out 10 s later
 * (k8s.io/apiserver, storage/storagebackend/factory/etcd3.go). gRPC also gives up 10 s after a request that the host does not
 * acknowledge (TCP_USER_TIMEOUT), so a silent host costs a busy connection only those 10 s.
 */
export const ETCD_CLIENT_TIMEOUT_MS = 30_000 + 10_000;

/**
 * How long an API client such as the kubelet keeps using a dead connection: it sends a ping after 30 s, and waits 15 s for the reply
 * (k8s.io/apimachinery, pkg/util/net/http.go).
 */
export const DEAD_CONNECTION_TIMEOUT_TERMS = limitTerm(
  'kubelet gives up a silent connection',
  30_000 + 15_000,
);

/** kubelet renews its lease after a quarter of its duration (nodeLeaseDurationSeconds, by default 40). */
export const KUBELET_HEARTBEAT_INTERVAL_MS = 10_000;

export interface LeaderElectionTimes {
  readonly durationMs: number;
  /** A leader that has not renewed its lease for this long gives up. */
  readonly renewDeadlineMs: number;
  /** The longest time between two polls of the lease by a candidate. */
  readonly lookMs: number;
  readonly takeoverMs: number;
}

/**
 * Returns the times of the leader election of controller-manager and scheduler, or Infinity for unknown times. Candidates poll the lease
 * every retry period with a jitter factor of 1.2 (k8s.io/client-go/tools/leaderelection: JitterFactor). A candidate may see the last
 * renewal one poll late, then waits for the lease duration, and takes over at its next poll.
 */
export function leaderElectionTimes(description: Description): LeaderElectionTimes {
  const durationMs = timerMsOrInfinity(description, 'leaseDuration');
  const lookMs = Math.round(timerMsOrInfinity(description, 'leaseRetryPeriod') * (1 + 1.2));
  const renewDeadlineMs = timerMsOrInfinity(description, 'leaseRenewDeadline');
  return { durationMs, renewDeadlineMs, lookMs, takeoverMs: lookMs + durationMs + lookMs };
}

/** The wait for a new leader is capped at this time, in case the lease times are unknown or very long. */
const MAX_LEADER_TAKEOVER_MS = 240_000;

/** Returns the longest time from the death of the leading controller-manager or scheduler until another instance leads. */
export function leaderTakeoverMs(description: Description): number {
  return Math.min(leaderElectionTimes(description).takeoverMs + 1_000, MAX_LEADER_TAKEOVER_MS);
}

/**
 * Returns the longest time from the return of the steady state until new pods run. Another scheduler may have to take over, and kubelets
 * may have to reconnect.
 */
export function schedulingRecoveryMs(description: Description): number {
  return leaderTakeoverMs(description) + sumOfTermsMs(DEAD_CONNECTION_TIMEOUT_TERMS);
}

export const NODE_MONITOR_PERIOD_MS = 5_000;
export const ENDPOINTS_ALLOWANCE_MS = 5_000;

/**
 * Returns the time until a lost node's pods are removed from their Services. kube-controller-manager marks the node NotReady after
 * --node-monitor-grace-period, which it checks every --node-monitor-period (5 s). It then removes the pods from the endpoints, and
 * kube-proxy updates its rules within seconds.
 */
export function endpointRemovalTime(description: Description): {
  readonly ms: number;
  readonly terms: TimeLimitTerms;
  readonly because: string;
} {
  const graceMs = timerMsOrInfinity(description, 'nodeGrace');
  const terms = [
    ...limitTerm('node monitor grace period', graceMs, 'node-monitor-grace-period'),
    ...limitTerm('node monitor period', NODE_MONITOR_PERIOD_MS),
    ...limitTerm('update of the endpoints', ENDPOINTS_ALLOWANCE_MS),
  ];
  return {
    ms: sumOfTermsMs(terms),
    terms,
    because: `node monitor grace period ${graceMs / 1000} s + 5 s, propagation 5 s`,
  };
}

/**
 * How long logapi's pods tolerate a NotReady or unreachable node before they are replaced (fixtures/manifests/logapi.yaml). Kubernetes'
 * default is 300 s (kube-apiserver --default-unreachable-toleration-seconds).
 */
export const LOGAPI_TOLERATION_MS = 10_000;

/** The time for replacement pods to be scheduled, start and become ready, if their image is already on the node. */
export const POD_START_MS = 30_000;

/**
 * How long kubeadm lets the programs of the control plane take to start (timeouts.controlPlaneComponentHealthCheck, and their startup
 * probes).
 */
export const CONTROL_PLANE_START_TIMEOUT_MS = 240_000;

/** Requests that are in flight when a fault is injected may still be answered for this long. */
export const IN_FLIGHT_REQUESTS_MS = 1_000;

/**
 * Newer versions of kube-apiserver check etcd at most once per second, with a timeout of 2 s. In between, they answer health requests with
 * the last result (k8s.io/apiserver, storage/storagebackend/factory/etcd3.go).
 */
export const ETCD_CHECK_CACHE_MS = 1_000;
export const MAX_ETCD_CHECK_DELAY_MS = ETCD_CHECK_CACHE_MS + 2_000;
