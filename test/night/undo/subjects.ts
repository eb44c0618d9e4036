// The target and parameters that are tested for each fault; several if their undo differs.
import type { FaultParams } from '../../../harness/faults/fault.ts';
import type { FaultName } from '../../../harness/faults/index.ts';
import type { Target } from '../../../harness/scenario/targets.ts';

export interface Subject {
  readonly fault: FaultName;
  /** As on the command line. */
  readonly target: Target;
  readonly params: FaultParams;
  /** When the hosts undo the fault by themselves; long enough for the fault and its evidence. Default: 12000. */
  readonly limitMs?: number;
  /**
   * Where the fault may be unavailable: on the attached test cluster if it needs a lab, and everywhere if it needs something of the
   * kernel. Anywhere else, that fails the test.
   */
  readonly needs?: 'lab' | 'kernel';
}

/** kubelet can take 20 s to stop a static pod, and a slow disk also delays the evidence. */
const SLOW_LIMIT_MS = 35_000;

export const SUBJECTS: readonly Subject[] = [
  { fault: 'kill-process', target: 'master2', params: { process: 'kubelet', stays: true } },
  { fault: 'kill-process', target: 'etcd-leader', params: { process: 'etcd' } },
  { fault: 'stop-process', target: 'vip-holder', params: { process: 'keepalived' } },
  {
    fault: 'stop-process',
    target: 'master2',
    params: { process: 'kube-controller-manager' },
    limitMs: SLOW_LIMIT_MS,
  },
  { fault: 'pause-process', target: 'vip-holder', params: { process: 'kube-apiserver' } },
  { fault: 'crash-loop', target: 'etcd-follower', params: { process: 'etcd', everyS: 2 } },
  { fault: 'power-off', target: 'master2', params: {} },
  // An orderly shutdown takes up to a minute on a busy machine.
  { fault: 'reboot', target: 'node2', params: { how: 'orderly' }, limitMs: 90_000 },
  { fault: 'freeze', target: 'vip-holder', params: {}, needs: 'lab' },
  { fault: 'cpu-hog', target: 'master2', params: {}, limitMs: SLOW_LIMIT_MS },
  { fault: 'memory-pressure', target: 'node2', params: { kills: 'hog' }, limitMs: SLOW_LIMIT_MS },
  { fault: 'disk-full', target: 'node2', params: {}, limitMs: SLOW_LIMIT_MS },
  { fault: 'disk-slow', target: 'etcd-leader', params: {}, limitMs: SLOW_LIMIT_MS },
  { fault: 'etcd-data-lost', target: 'etcd-follower', params: {}, limitMs: SLOW_LIMIT_MS, needs: 'lab' },
  { fault: 'etcd-full', target: 'etcd-leader', params: {}, limitMs: SLOW_LIMIT_MS },
  { fault: 'etcd-defragment', target: 'etcd-leader', params: {}, limitMs: SLOW_LIMIT_MS },
  { fault: 'expired-certs', target: 'master2', params: {}, limitMs: SLOW_LIMIT_MS },
  // Containers have no clocks of their own. test/night/power undoes this fault on a kernel of its own.
  { fault: 'clock-step', target: 'master2', params: { seconds: 60 }, needs: 'kernel' },
  { fault: 'isolate-host', target: 'vip-holder', params: {} },
  { fault: 'partition', target: 'masters', params: { shape: 'minority' } },
  { fault: 'cut-link', target: 'masters', params: { to: 'etcd', ports: '2379' } },
  { fault: 'drop-vrrp', target: 'vip-holder', params: {}, limitMs: SLOW_LIMIT_MS },
  { fault: 'flap-link', target: 'master2', params: { offS: 2, onS: 2 } },
  { fault: 'packet-loss', target: 'master2', params: { percent: 30 }, limitMs: SLOW_LIMIT_MS },
  { fault: 'large-packets-lost', target: 'vip-holder', params: {}, limitMs: SLOW_LIMIT_MS },
  { fault: 'bandwidth', target: 'vip-holder', params: {}, limitMs: SLOW_LIMIT_MS },
  { fault: 'delay', target: 'vip-holder', params: {}, needs: 'kernel' },
  // On the attached cluster, SSH uses that interface.
  { fault: 'interface-down', target: 'master2', params: {}, needs: 'lab' },
  // On labs, the test has cordoned master2.
  { fault: 'drain', target: 'master2', params: {}, limitMs: SLOW_LIMIT_MS },
  { fault: 'drain', target: 'master3', params: {}, limitMs: SLOW_LIMIT_MS },
  { fault: 'webhook-silent', target: 'standby', params: {}, limitMs: SLOW_LIMIT_MS },
  { fault: 'api-flood', target: 'standby', params: {}, limitMs: SLOW_LIMIT_MS },
  { fault: 'leave-cluster', target: 'node2', params: {}, limitMs: SLOW_LIMIT_MS },
];
