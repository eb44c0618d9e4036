// Finds what runs on only one node or in only one zone.
import type { Defect } from '../../domain/finding.ts';
import { formatNameList } from '../../util/text.ts';
import { defineRuleSet, weaknessRule } from '../rule.ts';
import { type InspectedCluster, inspectedClusterOf } from './inspected.ts';

export const PLACEMENT_RULES = defineRuleSet({
  subject: 'Dependencies on one host',
  needs: ['nodes'],
  uses: ['clients', 'dns'],
  rules: {
    'pinned-to-one-node': weaknessRule(
      'Only one node may run an add-on, or a workload with several replicas.',
      'Select a label that several nodes have.',
    ),
    'zone-must-not-be-lost': weaknessRule(
      'One zone has the quorum of etcd, all apiservers or all pods of DNS.',
      'Spread them over three zones.',
    ),
  },
  check: (snapshot) => {
    const inspected = inspectedClusterOf(snapshot);
    return [...singleNodeWorkloadDefects(inspected), ...criticalZoneDefects(inspected)];
  },
});

function singleNodeWorkloadDefects({ tied, apiservers }: InspectedCluster): Defect[] {
  // With a single control-plane node, a workload that belongs to the control plane has nowhere else to run, so it is not reported.
  const onlyMaster = apiservers.length === 1 ? apiservers[0]?.host : undefined;
  return tied
    .filter(({ node }) => node !== onlyMaster)
    .map(({ kind, namespace, name, node, isAddOn, fitsSimilarNode }) => ({
      id: 'pinned-to-one-node',
      severity: 'weakness',
      where: `${kind} ${namespace}/${name}`,
      ...(fitsSimilarNode && { crowdedNode: node }),
      what: `${name} may run on ${node} alone`,
      consequence: `${name} has no pod until that node is back`,
      proof: 'no other node fits its nodeName, nodeSelector and nodeAffinity',
      remedy: 'select a label that several nodes have, unless it needs a disk or device of that node',
      shows: isAddOn ? { when: 'loss', hosts: [node] } : undefined,
    }));
}

function criticalZoneDefects({ nodes, quorumUnder, apiservers, dnsNodes }: InspectedCluster): Defect[] {
  const labelled = Map.groupBy(
    nodes.filter(({ zone }) => zone),
    ({ zone = '' }) => zone,
  );
  return [...labelled].flatMap(([zone, members]) => {
    const hostsDown = members.map(({ name }) => name);
    const isInside = (host: string): boolean => hostsDown.includes(host);
    const quorum = quorumUnder({ hostsDown });
    const lost =
      quorum?.state === 'lost'
        ? { what: 'etcd loses its quorum', hosts: quorum.members }
        : [
            { what: 'no apiserver is left', hosts: apiservers.map(({ host }) => host) },
            { what: 'no pod of DNS is left', hosts: dnsNodes },
          ].find(({ hosts }) => hosts.length > 0 && hosts.every(isInside));
    if (!lost) return [];
    return {
      id: 'zone-must-not-be-lost',
      // A cluster that lies entirely in one zone is not meant to survive the loss of that zone.
      severity: members.length === nodes.length ? 'note' : 'weakness',
      where: zone,
      what: `the zone ${zone} must not be lost`,
      consequence: lost.what,
      proof: `it has ${formatNameList(lost.hosts.filter(isInside).toSorted())}`,
      remedy: 'spread them over three zones',
    };
  });
}
