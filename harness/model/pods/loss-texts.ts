// Describes a workload's loss for lint, the preview and reports.
import { pluralize } from '../../util/text.ts';
import type { WorkloadLoss } from './workloads.ts';

/** The time is rounded down, because the predicted limit already includes allowances. */
function formatApproximateTime(ms: number): string {
  return ms < 120_000 ? `about ${10 * Math.floor(ms / 10_000)} s` : `about ${Math.floor(ms / 60_000)} min`;
}

/**
 * Returns a text such as "down for about 6 min".
 * @param until the words that complete "down until …"
 */
export function describeWorkloadOutage(
  {
    ready,
    wanted = ready,
    left,
    returns,
    withinMs = 0,
  }: Pick<WorkloadLoss, 'ready' | 'wanted' | 'left' | 'returns' | 'withinMs'>,
  until: string,
): string {
  const state = left === 0 ? 'down' : `${left} of ${pluralize(wanted, 'pod')}`;
  if (returns === undefined) return `${state}; cannot tell for how long`;
  return `${state} ${returns ? `for ${formatApproximateTime(withinMs)}` : `until ${until}`}`;
}

export function describeWorkloadLossReason({
  ready,
  left,
  because,
  losesMajority,
}: Pick<WorkloadLoss, 'ready' | 'left' | 'because' | 'losesMajority'>): string {
  if (losesMajority) return 'it may need a majority of its pods, and has no disruption budget';
  if (because || left > 0) return because ?? '';
  return `${['its only pod runs', 'both pods run'][ready - 1] ?? `all ${ready} pods run`} there`;
}

/** Advises draining the hosts first, or returns an empty string if a drain would not help. */
export function describeDrainAdvice({ ready, left, drained }: WorkloadLoss, hosts: number): string {
  if (!drained.returns) return '';
  return `drain ${hosts === 1 ? 'it' : 'them'} first${left === 0 && ready > 1 ? ', and spread the pods' : ''}`;
}
