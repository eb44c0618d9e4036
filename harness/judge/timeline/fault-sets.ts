// Joins the phases of a scenario into sets of faults that were active at the same time.
import type { ScenarioRecord } from '../../record/events.ts';
import { type InjectedFault, recordEndMs } from './scenario-view.ts';
import { injectionPhasesOf } from './phases.ts';
import type { Span } from './span.ts';
import { vipHoldersAt } from './vip-view.ts';
import { classifyFault, type FaultOnHosts, mergeSimilarFaults } from './fault-labels.ts';

export interface FaultSet {
  readonly faults: readonly InjectedFault[];
  readonly losses: readonly FaultOnHosts[];
  /** From the first injection until the next faults begin or the record ends. */
  readonly time: Span;
}

/** The first fault after a repair begins a new set, which also has the faults that are still active. Without faults, one set is empty. */
export function faultSetsOf(record: ScenarioRecord): readonly FaultSet[] {
  const groups: { readonly fromMs: number; faults: readonly InjectedFault[] }[] = [];
  for (const { fromMs, inForce } of injectionPhasesOf(record)) {
    const last = groups.at(-1);
    if (last?.faults.every((fault) => inForce.includes(fault))) last.faults = inForce;
    else groups.push({ fromMs, faults: inForce });
  }
  if (groups.length === 0) groups.push({ fromMs: record.started.atMs, faults: [] });
  return groups.map(({ fromMs, faults }, index) => {
    const losses = faults.map(({ prepared, beganMs }) => {
      // Also consider the holders when this fault began, because a later fault can hit the host that took over the VIP.
      const holders = [Math.min(beganMs, fromMs), beganMs].flatMap((atMs) => vipHoldersAt(record, atMs));
      return classifyFault(prepared, record.run.topology, holders);
    });
    const time = { fromMs, toMs: groups[index + 1]?.fromMs ?? recordEndMs(record) };
    return { faults, losses: mergeSimilarFaults(losses), time };
  });
}
