// Finds steps of maintenance that cost a failover because their host held the VIP, and what a planned move of the VIP would cost instead.
import { missingRequirement } from '../../domain/facts.ts';
import type { ScenarioRecord } from '../../record/events.ts';
import { groupedBy } from '../../util/grouped.ts';
import { type FailoverPremise, failoverPremise } from '../failover/premise.ts';
import type { BetterOrder } from '../order-schema.ts';
import { injectedFaults } from '../scenario-view.ts';

/** The longest times without the API that the timers of the cluster allow. */
export function betterOrders(record: ScenarioRecord): readonly BetterOrder[] {
  if (missingRequirement(record.run.topology, ['vrrp']) !== undefined) return [];
  const steps = injectedFaults(record).filter(({ prepared }) => prepared.changes !== undefined);
  const costly = steps.flatMap((step) => {
    const { target: host } = step.prepared;
    const failover = failoverPremise(record, step);
    if ('missing' in failover || failover.holder !== host) return [];
    const processesDown = [{ host, process: 'keepalived', how: 'stopped' }] as const;
    const move = failoverPremise(record, { ...step, effect: { processesDown } });
    return 'missing' in move ? [] : [{ host, failover, move }];
  });
  return [...groupedBy(costly, ({ host }) => host)].flatMap(([host, some]) => {
    const sumMs = some.reduce((sum, { failover }) => sum + failover.apiMs, 0);
    // The VIP is away during all steps of the host, so it has to move once.
    const movedMs = Math.max(...some.map(({ move }: { readonly move: FailoverPremise }) => move.apiMs));
    return movedMs < sumMs ? [{ host, failovers: some.length, nowMs: sumMs, movedMs }] : [];
  });
}
