// Turns the defects that were found before the run, and that a scenario has triggered, into causes. Each cause has the id of its lint
// finding.
import { hasSuppliedDns } from '../../../domain/topology/owners.ts';
import { DNS_ON_ONE_NODE_ID, dnsOnOneNodeFinding } from '../../../lint/cluster/dns.ts';
import { damageFromFaults } from '../../../model/damage.ts';
import type { ScenarioRecord } from '../../../record/events.ts';
import { capitalize, formatNameList } from '../../../util/text.ts';
import { placementAt } from '../../promise/expectations/placement.ts';
import { triggeredDefects } from '../../timeline/triggered-defects.ts';
import { eventsOfType, injectedFaults, recordEndMs } from '../../timeline/scenario-view.ts';
import { spansOverlap } from '../../timeline/span.ts';
import {
  AVAILABILITY_SUBJECTS,
  type Cause,
  injectionStep,
  markedNotReadyAtMs,
  outageSpan,
  POD_DEPENDENT_SUBJECTS,
} from './cause.ts';

/** Matches the ids of the defects that probes can notice. Other defects explain no outage, unless they show at a boot. */
const MEASURABLE_DEFECT_PATTERN = /^(path-|certificate-|pinned-|apiserver-|vip-|standby-|login-|dns-)/;

const DNS_DEPENDENT_SUBJECTS = POD_DEPENDENT_SUBJECTS.filter((subject) => subject !== 'service');

/** These defects take only pods away, so their remedies cannot mend an outage of the API. */
const SUBJECTS_OF_POD_DEFECTS: Readonly<Record<string, Cause['explains']>> = {
  [DNS_ON_ONE_NODE_ID]: [...DNS_DEPENDENT_SUBJECTS, 'survivor'],
  'pinned-to-one-node': [...POD_DEPENDENT_SUBJECTS, 'scheduling', 'survivor', 'steady state'],
};

export function hiddenDefectCauses(record: ScenarioRecord): readonly Cause[] {
  const known = causesOfKnownDefects(record);
  const isDnsNamed = known.some(({ name }) => name === DNS_ON_ONE_NODE_ID);
  return isDnsNamed ? known : [...known, ...causesOfLostDnsNode(record)];
}

/**
 * The record shows what the search for defects cannot: pods of DNS that have moved to one node since, and a node that Kubernetes gives up
 * although its host runs, for example because its kubelet has lost the API.
 */
function causesOfLostDnsNode(record: ScenarioRecord): readonly Cause[] {
  const [first] = injectedFaults(record);
  const [node, second] = (first && placementAt(record, first.beganMs).dns) ?? [];
  if (node === undefined || second !== undefined || hasSuppliedDns(record.run.topology)) return [];
  const { what, consequence, remedy } = dnsOnOneNodeFinding(node);
  const proofs = injectedFaults(record).flatMap((fault) => {
    const markedMs = markedNotReadyAtMs(record, fault, node);
    const damage = damageFromFaults(fault);
    const isCutOff = record.run.topology.hosts.every(
      ({ name }) => name === node || !damage.linked(node, name),
    );
    const sinceMs = !damage.runs(node) || isCutOff ? fault.injected.fromMs : markedMs;
    if (sinceMs === undefined) return [];
    const untilMs = fault.healed?.atMs ?? recordEndMs(record);
    const steps = [
      injectionStep(fault, `all pods of DNS run on ${node}`),
      ...(markedMs === undefined
        ? []
        : [{ atMs: markedMs, text: `Kubernetes marks ${node} and its pods as not ready` }]),
    ];
    return { steps, remedy: `${capitalize(remedy)}.`, effectMs: untilMs - sinceMs, sinceMs, untilMs };
  });
  return proofs.slice(0, 1).map((proof) => ({
    name: DNS_ON_ONE_NODE_ID,
    title: capitalize(what),
    explanation: `If that node is lost, or only stops reporting, ${consequence}.`,
    setting: undefined,
    explains: DNS_DEPENDENT_SUBJECTS,
    wasThereBefore: true,
    prove(_, { probes, outages }) {
      const names = probes.flatMap(({ name, capability }) => (capability === 'dns' ? name : []));
      const time = { fromMs: proof.sinceMs, toMs: proof.untilMs };
      const isDown = outages.some((one) => names.includes(one.probe) && spansOverlap(outageSpan(one), time));
      return isDown ? proof : undefined;
    },
  }));
}

function causesOfKnownDefects(record: ScenarioRecord): readonly Cause[] {
  return [...Map.groupBy(triggeredDefects(record), ({ defect }) => defect.id)].flatMap(
    ([name, same]): Cause[] => {
      const [first] = same;
      if (!first) return [];
      const { defect, fault, untilMs } = first;
      const isBoot = defect.shows?.when === 'boot';
      const asked = eventsOfType(record.events, 'survivor.asked').find(
        ({ fromMs }) => fromMs >= fault.beganMs && fromMs <= untilMs,
      );
      const isMeasurable = isBoot || MEASURABLE_DEFECT_PATTERN.test(name);
      const atMs = isMeasurable ? fault.injected.fromMs : (asked?.fromMs ?? untilMs - 1);
      const proof = {
        steps: same.map((one) => ({
          atMs,
          text: `${injectionStep(one.fault, one.how).text}; found beforehand: ${one.defect.proof}`,
        })),
        remedy: same.map(({ defect: { where, remedy } }) => `${where}: ${remedy}.`).join(' '),
        effectMs: (isBoot ? recordEndMs(record) : untilMs) - fault.injected.fromMs,
      };
      const explanation = `This shows only after a failure: ${formatNameList(same.map((one) => one.defect.consequence))}.`;
      return [
        {
          name,
          title: same.map((one) => one.defect.what).join('; '),
          explanation,
          setting: undefined,
          explains: SUBJECTS_OF_POD_DEFECTS[name] ?? (isMeasurable ? AVAILABILITY_SUBJECTS : ['survivor']),
          wasThereBefore: true,
          prove: () => proof,
        },
      ];
    },
  );
}
