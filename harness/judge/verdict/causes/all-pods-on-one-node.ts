// All pods of a Service run on one node, so the Service has no endpoint once Kubernetes marks that node as lost.
import type { ProbedCapability } from '../../../record/events.ts';
import { formatDuration } from '../../../util/text.ts';
import { placementAt } from '../../promise/expectations/placement.ts';
import { injectedFaults } from '../../timeline/scenario-view.ts';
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

const SERVICE_CAPABILITIES: ReadonlySet<ProbedCapability> = new Set(['service']);

export const allPodsOnOneNode: Cause = {
  name: 'all-pods-on-one-node',
  title: 'All pods of the Service ran on one node',
  explanation:
    'The scheduler only prefers to spread pods, and never moves one. After a drain or an eviction, one node can have all of them. If that node is lost, or only stops reporting, the Service is down until new pods run elsewhere.',
  consequences: ['pods-of-a-dead-node'],
  setting: undefined,
  explains: POD_DEPENDENT_SUBJECTS,
  prove(record, result) {
    const [proof] = injectedFaults(record).flatMap((fault) => {
      const [node, second] = placementAt(record, fault.beganMs).logapi ?? [];
      if (node === undefined || second !== undefined) return [];
      const lostMs = markedNotReadyAtMs(record, fault, node);
      const [outage] = outagesOverUserLimit(result, SERVICE_CAPABILITIES)
        .filter(
          (one) =>
            spansOverlap(outageSpan(one), faultActiveSpan(fault)) &&
            result.probes.find(({ name }) => name === one.probe)?.host !== node,
        )
        .toSorted((one, other) => other.lowerMs - one.lowerMs);
      const isHit = lostMs !== undefined || fault.effect?.hostsDown?.includes(node);
      if (!isHit || !outage) return [];
      return {
        steps: [
          injectionStep(fault, `all pods of logapi run on ${node}`),
          ...(lostMs === undefined
            ? []
            : [{ atMs: lostMs, text: `Kubernetes marks ${node} and its pods as not ready` }]),
          { atMs: outage.startMs, text: `${outage.probe} fails` },
        ].toSorted((one, other) => one.atMs - other.atMs),
        remedy: `Spread the pods with topologySpreadConstraints on kubernetes.io/hostname, and restart the Deployment after a node has returned. The Service was down for ${formatDuration(outage.lowerMs)}.`,
        effectMs: outage.lowerMs,
        untilMs: fault.healed?.atMs,
      };
    });
    return proof;
  },
};
