// Timers of Kubernetes and etcd that expectations depend on, with their sources. VRRP timers are in vrrp.ts.
import type { ClusterTimers, Description } from '../domain/description.ts';
import { timerOf } from '../domain/facts.ts';
import { sumOf, term, type Terms } from './budget.ts';

/** Infinity: unknown. The API then gets a generous limit (worst-case.ts), and nothing else is judged by it. */
function timerMs(facts: Description, name: keyof ClusterTimers): number {
  return timerOf(facts, name)?.value ?? Infinity;
}

/**
 * etcd: a follower without a leader campaigns after a random time between one and two election timeouts. This allows for one
 * split vote.
 */
export function etcdElectionMs(facts: Description): number {
  return 2 * 2 * timerMs(facts, 'etcdElection');
}

/** etcd: how long it waits for a request, such as a write that was sent to a lost leader (server/config: ReqTimeout). */
export function etcdRequestMs(electionTimeoutMs: number): number {
  return 5_000 + 2 * electionTimeoutMs;
}

/** etcd: a member that is asked to end waits as long for its clients, while it still leads. */
export function etcdShutdownMs(facts: Description): number {
  return etcdRequestMs(timerMs(facts, 'etcdElection'));
}

/**
 * kube-apiserver: how long its etcd client keeps using an unreachable member: keepalive after 30 s, timeout 10 s later
 * (k8s.io/apiserver, storage/storagebackend/factory/etcd3.go).
 */
export const ETCD_CLIENT_GIVES_UP_MS = 30_000 + 10_000;

/**
 * Clients of the API, such as kubelet: how long they keep using a connection that no longer answers: a ping after 30 s, and 15 s for its
 * answer (k8s.io/apimachinery, pkg/util/net/http.go).
 */
export const CONNECTION_GIVEN_UP = term('kubelet gives up a silent connection', 30_000 + 15_000);

export interface LeaseTimes {
  readonly durationMs: number;
  /** A leader that has not renewed its lease for this long gives up. */
  readonly renewDeadlineMs: number;
  /** Longest time between two looks of a candidate. */
  readonly lookMs: number;
  readonly takeoverMs: number;
}

/**
 * client-go leader election of controller-manager and scheduler: candidates look at the lease every retry period with a jitter factor
 * of 1.2 (k8s.io/client-go/tools/leaderelection: JitterFactor). A candidate may see the last renewal one look late, waits for the
 * duration of the lease, and takes over at its next look. Infinity: unknown.
 */
export function leaseTimes(facts: Description): LeaseTimes {
  const durationMs = timerMs(facts, 'leaseDuration');
  const lookMs = Math.round(timerMs(facts, 'leaseRetryPeriod') * (1 + 1.2));
  const renewDeadlineMs = timerMs(facts, 'leaseRenewDeadline');
  return { durationMs, renewDeadlineMs, lookMs, takeoverMs: lookMs + durationMs + lookMs };
}

/** Longest wait for a new leader if the times of the lease are unknown or very long. */
const LONGEST_TAKEOVER_MS = 240_000;

/** Within this time after a leader of controller-manager or scheduler has died, another one leads. */
export function leaderTakeoverMs(facts: Description): number {
  return Math.min(leaseTimes(facts).takeoverMs + 1_000, LONGEST_TAKEOVER_MS);
}

/** From steady state until new pods run: another scheduler may have to take over, and kubelets to connect again. */
export function schedulingReturnsMs(facts: Description): number {
  return leaderTakeoverMs(facts) + sumOf(CONNECTION_GIVEN_UP);
}

export const NODE_MONITOR_MS = 5_000;
export const ENDPOINTS_ALLOWANCE_MS = 5_000;

/**
 * kube-controller-manager: a node becomes NotReady after --node-monitor-grace-period, checked every --node-monitor-period
 * (5 s). Its pods are then removed from the endpoints, and kube-proxy updates its rules within seconds.
 */
export function endpointsRemoved(facts: Description): {
  readonly ms: number;
  readonly terms: Terms;
  readonly because: string;
} {
  const graceMs = timerMs(facts, 'nodeGrace');
  const terms = [
    ...term('node monitor grace period', graceMs),
    ...term('node monitor period', NODE_MONITOR_MS),
    ...term('update of the endpoints', ENDPOINTS_ALLOWANCE_MS),
  ];
  return {
    ms: sumOf(terms),
    terms,
    because: `node monitor grace period ${graceMs / 1000} s + 5 s, propagation 5 s`,
  };
}

/**
 * Pods of a lost node are replaced when their toleration of not-ready and unreachable ends: 10 s in
 * fixtures/manifests/logapi.yaml, 300 s by default (kube-apiserver --default-unreachable-toleration-seconds).
 */
export const POD_TOLERATION_MS = 10_000;

/** Time for replacement pods to be scheduled, started and ready, with their image already present. */
export const POD_START_MS = 30_000;

/** kubeadm: how long programs of the control plane may take to start (timeouts.controlPlaneComponentHealthCheck, and their startup probes). */
export const START_MS = 240_000;

/** Requests pending when a fault is injected may still be answered for this long. */
export const UNDER_WAY_MS = 1_000;

/**
 * kube-apiserver: newer versions check etcd at most once per second, with a timeout of 2 s, and answer health requests in the
 * meantime with the last result (k8s.io/apiserver, storage/storagebackend/factory/etcd3.go).
 */
export const ETCD_RESULT_KEPT_MS = 1_000;
export const ETCD_CHECK_MS = ETCD_RESULT_KEPT_MS + 2_000;
