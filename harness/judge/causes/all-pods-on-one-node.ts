// All pods of a Service run on one node, so it has no endpoint once Kubernetes takes that node for lost.
import type { Capability } from '../../record/events.ts';
import { formatDuration } from '../../util/text.ts';
import { placementAt } from '../expectations/placement.ts';
import { eventsOfType, injectedFaults } from '../scenario-view.ts';
import { overlap } from '../timelines/span.ts';
import { type Cause, forbiddenOutages, injection, spanOf } from './cause.ts';

const SERVICE: ReadonlySet<Capability> = new Set(['service']);

export const allPodsOnOneNode: Cause = {
  name: 'all-pods-on-one-node',
  title: 'All pods of the Service ran on one node',
  explanation:
    'The scheduler only prefers to spread pods, and never moves one. After a drain or an eviction, one node can have all of them. If that node is lost, or only stops reporting, the Service is down until new pods run elsewhere.',
  consequences: ['pods-of-a-dead-node'],
  prove(record, result) {
    const [proof] = injectedFaults(record).flatMap((fault) => {
      const [node, second] = placementAt(record, fault.beganMs).logapi ?? [];
      const during = { fromMs: fault.beganMs, toMs: fault.healed?.atMs ?? Infinity };
      const lost = eventsOfType(record.events, 'node').find(
        (one) =>
          one.node === node && one.ready !== 'True' && overlap(during, { fromMs: one.atMs, toMs: one.atMs }),
      );
      const [outage] = forbiddenOutages(record, result, SERVICE)
        .filter(
          (one) =>
            overlap(spanOf(one), during) &&
            result.probes.find(({ name }) => name === one.probe)?.host !== node,
        )
        .toSorted((one, other) => other.lowerMs - one.lowerMs);
      const isHit = lost !== undefined || fault.effect?.hostsDown?.includes(node ?? '');
      if (node === undefined || second !== undefined || !isHit || !outage) return [];
      return {
        steps: [
          injection(fault, `all pods of logapi run on ${node}`),
          ...(lost ? [{ atMs: lost.atMs, text: `Kubernetes marks ${node} and its pods as not ready` }] : []),
          { atMs: outage.startMs, text: `${outage.probe} fails` },
        ].toSorted((one, other) => one.atMs - other.atMs),
        remedy: `Spread the pods with topologySpreadConstraints on kubernetes.io/hostname, and restart the Deployment after a node has returned. The Service was down for ${formatDuration(outage.lowerMs)}.`,
        effectMs: outage.lowerMs,
      };
    });
    return proof;
  },
};
