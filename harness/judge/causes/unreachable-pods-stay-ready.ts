// A node that other nodes cannot reach still reports to the API, so its pods stay in their Services.
import type { Capability, ScenarioRecord } from '../../record/events.ts';
import { formatDuration } from '../../util/text.ts';
import { damageBy } from '../../model/damage.ts';
import { placementAt } from '../expectations/placement.ts';
import type { ProbeResult } from '../result.ts';
import { type InjectedFault, injectedFaults } from '../scenario-view.ts';
import { overlap } from '../timelines/span.ts';
import { type Cause, forbiddenOutages, injection, notReadyMs, POD_USERS, spanOf, timeOf } from './cause.ts';

const SERVICES: ReadonlySet<Capability | undefined> = new Set(['service', 'dns']);

export const unreachablePodsStayReady: Cause = {
  name: 'unreachable-pods-stay-ready',
  title: 'A Service keeps pods that other nodes cannot reach',
  explanation:
    'Kubernetes only checks that kubelet reaches the API and the pods on its own node. If the path between two nodes fails, both stay Ready, and each keeps sending requests to the pods on the other.',
  explains: POD_USERS,
  prove(record, result) {
    const broken = [
      ...(result.promises ?? []).filter(({ verdict }) => verdict === 'fail'),
      ...forbiddenOutages(result, SERVICES),
    ].map(({ probe }) => probe);
    const probes = result.probes.filter(
      ({ name, capability }) => SERVICES.has(capability) && broken.includes(name),
    );
    const [proof] = injectedFaults(record).flatMap((fault) =>
      probes.flatMap((probe) => {
        const own = result.outages.filter(
          (one) => one.probe === probe.name && overlap(spanOf(one), timeOf(fault)),
        );
        const [first, last, far] = [own[0], own.at(-1), unreachedBy(record, fault, probe)];
        if (!first || !last || far === undefined) return [];
        const lastedMs = Math.min(spanOf(last).toMs, timeOf(fault).toMs) - first.startMs;
        return {
          steps: [
            injection(
              fault,
              `${probe.host ?? ''} does not reach the pods on ${far} reliably, but ${far} stays Ready`,
            ),
            { atMs: first.startMs, text: `${probe.name} fails, for ${formatDuration(lastedMs)}` },
          ],
          remedy:
            'Keep requests on their own node with internalTrafficPolicy and externalTrafficPolicy: Local, or use clients that retry on a new connection. Monitor the paths between nodes, and drain a node that others cannot reach.',
          effectMs: lastedMs,
        };
      }),
    );
    return proof;
  },
};

/** Finds a node with pods that the fault cut off from the probe's node or impaired, but that stayed Ready all the time. */
function unreachedBy(
  record: ScenarioRecord,
  fault: InjectedFault,
  { host, capability }: ProbeResult,
): string | undefined {
  const damage = damageBy(fault);
  const { logapi = [], dns = [] } = placementAt(record, fault.beganMs);
  return (capability === 'dns' ? dns : logapi).find(
    (far) =>
      host !== undefined &&
      far !== host &&
      damage.runs(far) &&
      notReadyMs(record, fault, far) === undefined &&
      (!damage.linked(host, far) || damage.impairment(far) !== undefined),
  );
}
