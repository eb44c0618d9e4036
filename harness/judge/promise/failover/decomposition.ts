// Breaks a failover down into steps, from the holder's last advert to the last rescheduled pod, to show where the time went.
import type { ScenarioRecord } from '../../../record/events.ts';
import type { FailoverDecomposition } from '../../result/result.ts';
import { clientFailoverSteps } from './decomposition-clients.ts';
import { clusterFailoverSteps } from './decomposition-cluster.ts';
import { failbackSteps } from './decomposition-return.ts';
import { measureFailoverSteps } from './decomposition-term.ts';
import { firstFailoverContext } from './decomposition-view.ts';
import { vipFailoverSteps } from './decomposition-vip.ts';

/**
 * Breaks down the failover after the first fault. Steps that were not observed stay in the list, with the reason.
 * @returns undefined if no fault was injected or nothing failed over
 */
export function decomposeFailover(record: ScenarioRecord): FailoverDecomposition | undefined {
  const view = firstFailoverContext(record);
  if (!view) return undefined;
  const terms = [
    ...vipFailoverSteps(view),
    ...clientFailoverSteps(view),
    ...clusterFailoverSteps(view),
    ...failbackSteps(view),
  ];
  return terms.length === 0 ? undefined : measureFailoverSteps(terms, view.injection);
}
