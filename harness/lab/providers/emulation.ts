// Measures how slow emulated machines are, and scales the timers of their cluster by that factor.
import type { Host } from '../../hosts/host.ts';
import { runLocal } from '../../hosts/local.ts';
import { DEFAULT_ETCD_TIMES } from '../../domain/facts.ts';
import { type DescribedTopology, describePlan } from '../../domain/topology/topology.ts';

/** This benchmark prints how many nanoseconds it takes to start 50 processes. */
const BENCHMARK_COMMAND = [
  'sh',
  '-c',
  'from=$(date +%s%N); for _ in $(seq 50); do /bin/true; done; echo $(($(date +%s%N) - from))',
];
/** With a higher factor, waiting for leases alone would take longer than a host is allowed to start. */
export const MAX_SLOWNESS_FACTOR = 8;
const TIMER_SLACK_NS = 4_000_000;

export async function measureSlowness(machine: Host): Promise<number> {
  const [there, here] = [await machine.run(BENCHMARK_COMMAND), await runLocal(BENCHMARK_COMMAND)];
  return Math.min(MAX_SLOWNESS_FACTOR, Math.ceil(Number(there.stdout) / Number(here.stdout)));
}

/**
 * Raises the kernel's timer slack, now and after each boot, so that timers fire together. Go programs wake up thousands of times a second,
 * and each switch between them flushes the emulator's caches.
 */
export async function raiseTimerSlack(machine: Host): Promise<void> {
  const script = `mkdir -p /etc/systemd/system.conf.d
printf '[Manager]\\nTimerSlackNSec=%s\\n' "$1" > /etc/systemd/system.conf.d/holdfast.conf
for task in /proc/[0-9]*/task/*; do echo "$1" > "/proc/\${task##*/}/timerslack_ns"; done 2> /dev/null
sync`;
  await machine.run(['sh', '-c', script, 'sh', String(TIMER_SLACK_NS)]);
}

/**
 * Scales the timers of etcd and of keepalived's health check by `slowness`, but keeps etcd timers that the topology sets. Kubernetes' own
 * timers are scaled in lab/build/kubeadm.ts.
 */
export function withScaledTimers(plan: DescribedTopology, slowness: number): DescribedTopology {
  const {
    keepalived,
    etcd = {
      electionTimeoutMs: slowness * DEFAULT_ETCD_TIMES.electionTimeoutMs,
      heartbeatIntervalMs: slowness * DEFAULT_ETCD_TIMES.heartbeatIntervalMs,
    },
  } = plan;
  const check = { ...keepalived.check, intervalS: slowness * keepalived.check.intervalS };
  return describePlan({ ...plan, slowness, etcd, keepalived: { ...keepalived, check } });
}
