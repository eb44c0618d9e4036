// After a boot, a pod can be Ready before the pod network has set up its node: kubelet asks the pod from the same host, and other nodes
// cannot reach it yet (test/fixtures/runs/cases/pod-ready-before-its-network.jsonl.gz).
import { limitTerm } from '../../model/time-limit.ts';
import type { ScenarioRecord } from '../../record/events.ts';
import { podNetworkReadyMs } from '../timeline/pod-network.ts';
import { eventsOfType } from '../timeline/scenario-view.ts';
import { type Span, spanLengthMs } from '../timeline/span.ts';
import type { OutageAllowance, PromiseContext } from './promise.ts';
import { healingSpan } from './recovery-deadline.ts';

export function allowancesForPodNetworkStart({
  record,
  series,
  phase,
}: PromiseContext): readonly OutageAllowance[] {
  if (!['service', 'dns'].includes(series.definition.capability)) return [];
  return phase.recovering
    .flatMap((fault) =>
      (fault.effect?.hostsDown ?? []).flatMap(
        (host) => networkStartOn(record, host, healingSpan(fault)) ?? [],
      ),
    )
    .map((window) => ({
      terms: limitTerm('start of the pod network', spanLengthMs(window)),
      windows: [window],
      because: 'a pod can be Ready before the pod network has set up its node',
    }));
}

/** Returns the time from the first pod of a workload that was Ready on the host, until the agent of the pod network was too. */
function networkStartOn(record: ScenarioRecord, host: string, healing: Span): Span | undefined {
  const toMs = podNetworkReadyMs(record, host, healing.toMs) ?? -Infinity;
  const first = eventsOfType(record.events, 'pod').find(
    ({ node, ready, owner = '', atMs }) =>
      node === host &&
      ready &&
      atMs >= healing.fromMs &&
      /^(Deployment|ReplicaSet|StatefulSet)\//.test(owner),
  );
  return first && first.atMs < toMs ? { fromMs: first.atMs, toMs } : undefined;
}
