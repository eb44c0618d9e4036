// A controller-manager that was suspended notices only after its renew deadline that it has lost its lease, and then exits. In k3s and
// MicroK8s, the apiserver exits with it. Until then the cluster only seems steady, and the next fault could break etcd quorum.
import { leaderElectionTimes } from '../model/timers.ts';
import type { Description } from '../domain/description.ts';
import { programsThatExitWith } from '../domain/facts.ts';
import type { FaultEffect } from '../record/events.ts';

/** The upper bound for the delay, which also applies if the lease timers are unknown. */
const MAX_EXIT_DELAY_MS = 60_000;

/** Returns how long after the healing of a fault an apiserver may still exit because of that fault. */
export function delayedApiserverExitMs(
  topology: Description,
  { hostsFrozen = [], processesDown = [] }: FaultEffect,
): number {
  const suspended = [
    ...hostsFrozen,
    ...processesDown
      .filter(({ process, how }) => process === 'kube-controller-manager' && how === 'paused')
      .map(({ host }) => host),
  ];
  const ending = suspended.flatMap((host) => programsThatExitWith('kube-controller-manager', topology, host));
  if (!ending.includes('kube-apiserver')) return 0;
  const { lookMs, renewDeadlineMs } = leaderElectionTimes(topology);
  return Math.min(lookMs + renewDeadlineMs, MAX_EXIT_DELAY_MS);
}
