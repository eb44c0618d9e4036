// Finds what runs on only one node or in only one zone, and nodes whose pod traffic is addressed to the VIP.
import type { Defect } from '../../domain/finding.ts';
import { groupedBy } from '../../util/grouped.ts';
import { hostOf } from '../../util/host-of-url.ts';
import { named } from '../../util/text.ts';
import { ruleSet, weakness } from '../rule.ts';
import { type Inspected, inspectedIn } from './inspected.ts';

export const PLACEMENT_RULES = ruleSet({
  subject: 'Dependencies on one host',
  needs: ['nodes'],
  uses: ['clients', 'dns'],
  rules: {
    'pinned-to-one-node': weakness(
      'Only one node may run an add-on, or a workload with several replicas.',
      'Select a label that several nodes have.',
    ),
    'zone-must-not-be-lost': weakness(
      'One zone has the quorum of etcd, all apiservers or all pods of DNS.',
      'Spread them over three zones.',
    ),
    'pod-network-uses-vip': weakness(
      'flannel publishes the VIP as the address of a node.',
      'Overwrite the address with an annotation of the node.',
    ),
  },
  check: (snapshot) => {
    const inspected = inspectedIn(snapshot);
    return [...pinnedWorkloads(inspected), ...zones(inspected), ...tunnelsToVip(inspected)];
  },
});

function pinnedWorkloads({ tied, apiservers }: Inspected): Defect[] {
  // With a single control-plane node, a workload that belongs to the control plane has nowhere else to run, so it is not reported.
  const onlyMaster = apiservers.length === 1 ? apiservers[0]?.host : undefined;
  return tied
    .filter(({ node }) => node !== onlyMaster)
    .map(({ name, where, node, isAddOn }) => ({
      ...{ id: 'pinned-to-one-node', severity: 'weakness', where },
      what: `${name} may run on ${node} alone`,
      consequence: `${name} has no pod until that node is back`,
      proof: 'no other node fits its nodeName, nodeSelector and nodeAffinity',
      remedy: 'select a label that several nodes have, unless it needs a disk or device of that node',
      shows: isAddOn ? { when: 'loss', hosts: [node] } : undefined,
    }));
}

function zones({ nodes, quorumUnder, apiservers, dnsNodes }: Inspected): Defect[] {
  const labelled = groupedBy(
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
      proof: `it has ${named(lost.hosts.filter(isInside).toSorted())}`,
      remedy: 'spread them over three zones',
    };
  });
}

/** flannel publishes the first address of an interface as the node's tunnel address, and that may be the VIP. */
function tunnelsToVip({ nodes, endpoint, topology, apiservers }: Inspected): Defect[] {
  const vip = topology?.vip.address ?? hostOf(new URL(endpoint));
  if (apiservers.length < 2 || apiservers.some(({ address }) => address === vip)) return [];
  return nodes
    .filter(({ tunnelAddress }) => tunnelAddress === vip)
    .map(({ name }) => ({
      id: 'pod-network-uses-vip',
      severity: 'weakness',
      where: name,
      what: `other nodes reach the pods of ${name} through the VIP`,
      consequence: 'these pods are unreachable once the VIP has moved',
      proof: `its annotation flannel.alpha.coreos.com/public-ip is ${vip}`,
      remedy: `annotate the node with flannel.alpha.coreos.com/public-ip-overwrite=<its own address>, and restart flannel there`,
      seenIn: ['https://github.com/kube-vip/kube-vip/issues/1385'],
    }));
}
