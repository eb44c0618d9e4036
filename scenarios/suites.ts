// Suites are lists of scenario names. A scenario is named after its file.

/**
 * Processes, network, machines, etcd, workload. New Services and pods reach a node up to 30 s after the VIP has moved, so the workload's
 * scenarios follow those that leave it in place.
 */
const REFERENCE = [
  'kill-kubelet-on-vip-holder',
  'kill-kubelet-on-standby',
  'kill-apiserver-on-vip-holder',
  'hang-apiserver-on-vip-holder',
  'stop-keepalived-on-vip-holder',
  'hang-keepalived-on-vip-holder',
  'kill-controller-manager-leader',
  'kill-scheduler-leader',
  'isolate-vip-holder',
  'isolate-standby',
  'partition-masters',
  'cut-vip-holder-from-etcd',
  'drop-vrrp-only',
  'flap-vip-holder-link',
  'power-off-vip-holder',
  'power-off-master2',
  'power-off-two-masters',
  'reboot-vip-holder',
  'power-off-node1',
  'power-off-all-masters',
  'cold-boot-cluster',
  'etcd-member-down',
  'etcd-leader-down',
  'etcd-member-replaced',
  'scale-logapi-while-master2-down',
  'roll-logapi-while-master2-down',
  'heal-logapi',
  'new-service-after-vip-moved',
  'join-node-while-vip-moves',
  'join-with-bad-token',
  'kube-dns-survives-master-loss',
  'preflight-pitfalls',
] as const;

/** These need neither keepalived nor the test workload. */
const ANY_ENDPOINT = [
  'kill-apiserver',
  'hang-apiserver',
  'isolate-master',
  'power-off-master',
  'reboot-master',
  'reboot-masters-in-turn',
  'kill-controller-manager-leader',
  'kill-scheduler-leader',
  'etcd-member-down',
  'etcd-leader-down',
] as const;

/**
 * What happens to control planes at work: a client floods the API, etcd fills up or is maintained, CPU time, disks and memory run short, the
 * network degrades. Some need what a lab of containers lacks, such as clocks of their own.
 */
const BUSY = [
  'api-flood',
  'etcd-full',
  'defragment-etcd-leader',
  'slow-disk-of-etcd-leader',
  'memory-pressure-on-vip-holder',
  'cpu-overload-on-vip-holder',
  'full-disk-on-standby',
  'crash-loop-apiserver-on-standby',
  'silent-webhook-blocks-recovery',
  'small-mtu-on-vip-holder',
  'packet-loss-on-vip-holder',
  'low-bandwidth-on-vip-holder',
  'delay-on-etcd-leader',
  'interface-down-on-vip-holder',
  'clock-step-on-standby',
] as const;

/** Scenarios that are only in the suite `all`, or substitutes. */
const OTHERS = [
  'hang-kube-vip-on-vip-holder',
  'power-off-endpoint-host',
  'every-standby-takes-over',
] as const;

/** What administrators do to a cluster. Some of it cannot be undone. */
const MAINTENANCE = [
  'reboot-all-in-turn',
  'etcd-snapshot-restore',
  'renew-certificates',
  'expired-certificates',
  'replace-control-plane-node',
] as const;
const NIGHTLY = [
  ...REFERENCE,
  'stop-balancer-on-vip-holder',
  'stop-balancer-on-each-holder',
  'hang-balancer-on-vip-holder',
  'vip-holder-stays-off',
  'power-off-each-host',
  'every-master-takes-over',
  'worst-phase',
  'soak',
] as const;

/** No cluster can run all of them. */
export const EVERY_SCENARIO = [...new Set([...ANY_ENDPOINT, ...NIGHTLY, ...BUSY, ...MAINTENANCE, ...OTHERS])];

export const SUITES: Readonly<Record<string, readonly string[]>> = {
  // One scenario per class: the workload, the network, a process, a machine. After the VIP has moved, the first would wait 30 s.
  quick: [
    'roll-logapi-while-master2-down',
    'isolate-vip-holder',
    'kill-apiserver-on-vip-holder',
    'power-off-vip-holder',
  ],
  // For a pull request: a hanging apiserver, the loss of what carries the endpoint, and a power cut.
  short: ['hang-apiserver-on-vip-holder', 'stop-balancer-on-vip-holder', 'power-off-vip-holder'],
  reference: REFERENCE,
  nightly: NIGHTLY,
  'any-endpoint': ANY_ENDPOINT,
  busy: BUSY,
  maintenance: MAINTENANCE,
  // On attached clusters: those that can run there.
  all: EVERY_SCENARIO,
};

export const DEFAULT_SUITE = 'quick';
/** The default for a lab of the user's own design. */
export const SHORT_JOB = 'short';

/** These suites adapt to the design of the cluster: a scenario that assumes another design is replaced by its substitute, or left out. */
export const ADAPTIVE_SUITES: readonly string[] = ['quick', SHORT_JOB, 'nightly'];

/** What replaces a scenario of an adaptive suite on a cluster where it cannot run, such as one behind a load balancer. */
export const SUBSTITUTES: Readonly<Record<string, string>> = {
  'kill-apiserver-on-vip-holder': 'kill-apiserver',
  'hang-apiserver-on-vip-holder': 'hang-apiserver',
  'stop-balancer-on-vip-holder': 'stop-keepalived-on-vip-holder',
  'stop-keepalived-on-vip-holder': 'hang-kube-vip-on-vip-holder',
  'hang-kube-vip-on-vip-holder': 'power-off-endpoint-host',
  'hang-keepalived-on-vip-holder': 'hang-kube-vip-on-vip-holder',
  'isolate-vip-holder': 'isolate-master',
  'partition-masters': 'isolate-master',
  'power-off-vip-holder': 'power-off-master',
  'reboot-vip-holder': 'reboot-master',
  'every-master-takes-over': 'every-standby-takes-over',
};

/** Returns the substitute of a scenario, the substitute of that, and so on. */
export function substitutesOf(name: string): readonly string[] {
  const next = SUBSTITUTES[name];
  return next === undefined ? [] : [next, ...substitutesOf(next)];
}
