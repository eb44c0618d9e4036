// Breaks a failover down into steps, from the holder's last advert to the last rescheduled pod, to show which step took too long.
import type { ScenarioRecord } from '../../record/events.ts';
import type { Decomposition } from '../result.ts';
import { clientTerms } from './decomposition-clients.ts';
import { clusterTerms } from './decomposition-cluster.ts';
import { returnTerms } from './decomposition-return.ts';
import { chain } from './decomposition-term.ts';
import { failureView } from './decomposition-view.ts';
import { vipTerms } from './decomposition-vip.ts';

/**
 * Breaks down the failover after the first fault. Steps that were not observed stay in the list, with the reason.
 * @returns undefined if no fault was injected or nothing failed over
 */
export function decompositionOf(record: ScenarioRecord): Decomposition | undefined {
  const view = failureView(record);
  if (!view) return undefined;
  const clients = clientTerms(view);
  const clientsBackMs = clients.findLast(({ moment }) => moment?.toMs !== undefined)?.moment?.toMs;
  const terms = [...vipTerms(view), ...clients, ...clusterTerms(view, clientsBackMs), ...returnTerms(view)];
  return terms.length === 0 ? undefined : chain(terms, view.injection);
}
