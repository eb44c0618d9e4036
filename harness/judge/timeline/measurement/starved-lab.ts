// An installer works on all hosts at once. In a lab they share a few cores, so it can starve servers that it does not touch.
import type { ScenarioRecord } from '../../../record/events.ts';
import { probeSeriesOf } from '../scenario-view.ts';
import type { Span } from '../span.ts';
import { type BusyCpuPeriod, cpuSaturatedPeriods } from './machine.ts';

/** A server that stops or returns still answers at the edge of an outage. */
const EDGE_MS = 3_000;

/**
 * Returns the periods without a free core, if every apiserver and etcd member was slow during the outage of an applied change, and none
 * was down. Otherwise it returns none.
 */
export function starvedByChange(record: ScenarioRecord, { fromMs, toMs }: Span): readonly BusyCpuPeriod[] {
  if (!record.started.applies) return [];
  const servers = probeSeriesOf(record).filter(({ definition }) =>
    ['apiserver', 'etcd'].includes(definition.capability),
  );
  const areOnlySlow = servers.every(({ samples }) => {
    const during = samples.filter(({ atMs }) => atMs > fromMs + EDGE_MS && atMs < toMs - EDGE_MS);
    const failures = new Set(during.map(({ failure }) => failure));
    return during.some(({ ok }) => ok) && failures.has('timeout') && !failures.has('refused');
  });
  const hasEtcd = servers.some(({ definition }) => definition.capability === 'etcd');
  return hasEtcd && areOnlySlow ? cpuSaturatedPeriods(record) : [];
}
