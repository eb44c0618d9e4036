// Finds maintenance steps that caused a failover because their host held the VIP, and predicts the outage of a planned move of the VIP
// instead.
import { missingRequirement } from '../../domain/facts.ts';
import type { ScenarioRecord } from '../../record/events.ts';
import { type ExpectedFailover, expectedFailoverAfter } from '../promise/failover/premise.ts';
import type { MaintenanceOrderAdvice } from '../result/order.ts';
import { injectedFaults } from '../timeline/scenario-view.ts';

/** Compares the longest API outages that the cluster's timers allow, not measured outages. */
export function adviseMaintenanceOrder(record: ScenarioRecord): readonly MaintenanceOrderAdvice[] {
  if (missingRequirement(record.run.topology, ['vrrp']) !== undefined) return [];
  const steps = injectedFaults(record).filter(({ prepared }) => prepared.changes !== undefined);
  const costly = steps.flatMap((step) => {
    const { target: host } = step.prepared;
    const failover = expectedFailoverAfter(record, step);
    if ('missing' in failover || failover.holder !== host) return [];
    const processesDown = [{ host, process: 'keepalived', how: 'stopped' }] as const;
    const move = expectedFailoverAfter(record, { ...step, effect: { processesDown } });
    return 'missing' in move ? [] : [{ host, failover, move }];
  });
  return [...Map.groupBy(costly, ({ host }) => host)].flatMap(([host, some]) => {
    const sumMs = some.reduce((sum, { failover }) => sum + failover.apiMs, 0);
    // The VIP stays away during all steps on the host, so it has to move only once.
    const movedMs = Math.max(...some.map(({ move }: { readonly move: ExpectedFailover }) => move.apiMs));
    return movedMs < sumMs ? [{ host, failovers: some.length, nowMs: sumMs, movedMs }] : [];
  });
}
