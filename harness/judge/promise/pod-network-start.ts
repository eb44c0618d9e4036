// After a boot, a pod can be Ready before the pod network has set up its node: kubelet asks the pod from the same host, and other nodes
// cannot reach it yet (test/fixtures/runs/cases/pod-ready-before-its-network.jsonl.gz).
import { limitTerm } from '../../model/time-limit.ts';
import { CONTROL_PLANE_START_TIMEOUT_MS } from '../../model/timers.ts';
import type { ScenarioRecord } from '../../record/events.ts';
import { eventsOfType } from '../timeline/scenario-view.ts';
import { type Span, spanLengthMs } from '../timeline/span.ts';
import type { OutageAllowance, PromiseContext } from './promise.ts';
import { healingSpan } from './recovery-deadline.ts';

/** The DaemonSets that set up the routes of a node. */
const NETWORK_AGENT_PATTERN =
  /^DaemonSet\/(.*-)?(calico-node|canal|cilium|flannel(-ds)?|kube-router|weave-net|antrea-agent|ovn-cni)$/;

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
function networkStartOn({ events }: ScenarioRecord, host: string, healing: Span): Span | undefined {
  const states = eventsOfType(events, 'pod').filter(
    ({ node, atMs }) => node === host && atMs >= healing.fromMs,
  );
  const ofAgent = states.filter(({ owner = '' }) => NETWORK_AGENT_PATTERN.test(owner));
  const unready = ofAgent.findLast(({ ready }) => !ready);
  const first = states.find(
    ({ ready, owner = '' }) => ready && /^(Deployment|ReplicaSet|StatefulSet)\//.test(owner),
  );
  if (!unready || !first) return undefined;
  const readyMs = ofAgent.find(({ ready, atMs }) => ready && atMs > unready.atMs)?.atMs ?? Infinity;
  const toMs = Math.min(readyMs, healing.toMs + CONTROL_PLANE_START_TIMEOUT_MS);
  return first.atMs < toMs ? { fromMs: first.atMs, toMs } : undefined;
}
