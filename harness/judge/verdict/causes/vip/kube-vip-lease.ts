// Helper functions for the causes that involve kube-vip's lease.
import type { Description } from '../../../../domain/description.ts';
import type { ScenarioRecord } from '../../../../record/events.ts';
import { type InjectedFault, injectedFaults } from '../../../timeline/scenario-view.ts';

/**
 * Returns the last fault that was injected early enough for the lease to have expired by `takenMs`. The last renewal may have been one
 * retry period before the fault.
 */
export function faultThatEndedLease(record: ScenarioRecord, takenMs: number): InjectedFault | undefined {
  const { durationS = Infinity, retryPeriodS = 0 } = record.run.topology.cluster.vip.lease ?? {};
  return injectedFaults(record).findLast(
    ({ injected }) => takenMs - injected.fromMs >= 1000 * (durationS - retryPeriodS),
  );
}

/**
 * Returns a sentence about the drawback of listing all members in --etcd-servers. With kube-vip, the drawback is the cause
 * kube-vip-asks-lost-member.
 */
export function allEtcdServersDrawback(topology: Description): string {
  return topology.cluster.vip.lease
    ? ' In return, kube-vip can lose its lease when the host of another member goes silent.'
    : ' In return, some requests hang for up to 40 s when the host of another member goes silent.';
}
