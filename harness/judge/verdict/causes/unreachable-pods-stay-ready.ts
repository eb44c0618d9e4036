// A node that other nodes cannot reach still reports to the API, so its pods stay in their Services.
import { damageFromFaults } from '../../../model/damage.ts';
import type { ProbedCapability, ScenarioRecord } from '../../../record/events.ts';
import { formatDuration } from '../../../util/text.ts';
import { placementAt } from '../../promise/expectations/placement.ts';
import type { ProbeResult } from '../../result/result.ts';
import { type InjectedFault, injectedFaults } from '../../timeline/scenario-view.ts';
import { spansOverlap } from '../../timeline/span.ts';
import {
  type Cause,
  outagesOverUserLimit,
  injectionStep,
  markedNotReadyAtMs,
  POD_DEPENDENT_SUBJECTS,
  outageSpan,
  faultActiveSpan,
} from './cause.ts';

const SERVICE_AND_DNS_CAPABILITIES: ReadonlySet<ProbedCapability | undefined> = new Set(['service', 'dns']);

export const unreachablePodsStayReady: Cause = {
  name: 'unreachable-pods-stay-ready',
  title: 'A Service keeps pods that other nodes cannot reach',
  explanation:
    'Kubernetes only checks that kubelet reaches the API and the pods on its own node. If the path between two nodes fails, both stay Ready, and each keeps sending requests to the pods on the other.',
  setting: undefined,
  explains: POD_DEPENDENT_SUBJECTS,
  prove(record, result) {
    const broken = [
      ...(result.promises ?? []).filter(({ verdict }) => verdict === 'fail'),
      ...outagesOverUserLimit(result, SERVICE_AND_DNS_CAPABILITIES),
    ].map(({ probe }) => probe);
    const probes = result.probes.filter(
      ({ name, capability }) => SERVICE_AND_DNS_CAPABILITIES.has(capability) && broken.includes(name),
    );
    const [proof] = injectedFaults(record).flatMap((fault) =>
      probes.flatMap((probe) => {
        const own = result.outages.filter(
          (one) => one.probe === probe.name && spansOverlap(outageSpan(one), faultActiveSpan(fault)),
        );
        const [first, last, podNode] = [own[0], own.at(-1), findUnreachableReadyNode(record, fault, probe)];
        if (!first || !last || podNode === undefined) return [];
        const lastedMs = Math.min(outageSpan(last).toMs, faultActiveSpan(fault).toMs) - first.startMs;
        return {
          steps: [
            injectionStep(
              fault,
              `${probe.host ?? ''} does not reach the pods on ${podNode} reliably, but ${podNode} stays Ready`,
            ),
            { atMs: first.startMs, text: `${probe.name} fails, for ${formatDuration(lastedMs)}` },
          ],
          remedy:
            'Keep requests on their own node with internalTrafficPolicy and externalTrafficPolicy: Local, or use clients that retry on a new connection. Monitor the paths between nodes, and drain a node that others cannot reach.',
          effectMs: lastedMs,
          untilMs: faultActiveSpan(fault).toMs,
        };
      }),
    );
    return proof;
  },
};

/** Finds a node with pods that the fault cut off from the probe's node or impaired, but that stayed Ready all the time. */
function findUnreachableReadyNode(
  record: ScenarioRecord,
  fault: InjectedFault,
  { host, capability }: ProbeResult,
): string | undefined {
  const damage = damageFromFaults(fault);
  const { logapi = [], dns = [] } = placementAt(record, fault.beganMs);
  return (capability === 'dns' ? dns : logapi).find(
    (podNode) =>
      host !== undefined &&
      podNode !== host &&
      damage.runs(podNode) &&
      markedNotReadyAtMs(record, fault, podNode) === undefined &&
      (!damage.linked(host, podNode) || damage.impairment(podNode) !== undefined),
  );
}
