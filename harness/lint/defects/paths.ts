// Finds blocked network paths between hosts that the cluster needs only after a failure.
import type { Defect } from '../../domain/finding.ts';
import type { NetworkPath } from '../../domain/inspection.ts';
import { groupedBy } from '../../util/grouped.ts';
import { named } from '../../util/text.ts';
import { ruleSet, weakness } from '../rule.ts';
import { type Inspected, inspectedIn } from './inspected.ts';

export const PATH_RULES = ruleSet({
  subject: 'Paths between hosts',
  needs: ['paths'],
  rules: {
    'path-to-apiserver': weakness(
      'A node or its pods cannot reach one of the apiservers.',
      'Open the port of that apiserver.',
    ),
    'path-to-etcd': weakness(
      'An apiserver cannot reach one of its etcd members.',
      'Open the client port of that member.',
    ),
    'path-between-members': weakness(
      'Two etcd members cannot reach each other.',
      'Open the peer port in both directions.',
    ),
    'path-of-vrrp': weakness(
      'A host does not hear the VRRP adverts of another.',
      'Allow IP protocol 112, or list the host in unicast_peer.',
    ),
    'path-loses-large-packets': weakness(
      'Large packets between two hosts are lost.',
      'Set the MTU that the network carries.',
    ),
  },
  check: (snapshot) => pathDefects(inspectedIn(snapshot)),
});

function pathDefects(inspected: Inspected): readonly Defect[] {
  const closed = inspected.paths.filter((path) => !path.isOpen && isNeeded(inspected, path));
  const keyOf = ({ kind, from, to }: NetworkPath): string =>
    `${kind} ${kind === 'etcd-peer' ? [from, to].sort().join() : to}`;
  return [...groupedBy(closed, keyOf).values()].flatMap((same) => {
    const [path] = same;
    return path
      ? {
          severity: 'weakness',
          where: path.to,
          ...meaningOf(
            inspected,
            path,
            same.map(({ from }) => from),
          ),
        }
      : [];
  });
}

function isNeeded({ paths, holder, apiservers }: Inspected, { kind, from, to }: NetworkPath): boolean {
  const open = paths.filter((other) => other.from === from && other.isOpen);
  const reachesAnother = open.some((other) => other.kind === kind);
  // A network policy may block all apiservers for pods on purpose. An apiserver that the node cannot reach either is reported for the node.
  if (kind === 'apiserver-from-pod')
    return reachesAnother && open.some((other) => other.kind === 'apiserver' && other.to === to);
  if (kind !== 'apiserver') return true;
  // An apiserver that is down has its own finding.
  if (apiservers.find(({ host }) => host === to)?.answers.every(({ outcome }) => outcome === 'silent'))
    return false;
  // Behind a load balancer, it is normal for nodes to reach no apiserver directly.
  return holder !== undefined || reachesAnother;
}

function meaningOf(
  inspected: Inspected,
  { kind, from, to, target }: NetworkPath,
  senders: readonly string[],
): Omit<Defect, 'severity' | 'where'> {
  const all = named(senders);
  const proof = `no connection from ${from} to ${target} in two attempts`;
  const tcp = { proof, remedy: `open ${target} for ${all}: check firewalls and routes` };
  switch (kind) {
    case 'apiserver':
      return {
        ...tcp,
        id: 'path-to-apiserver',
        what: `${all} cannot reach the apiserver on ${to}`,
        consequence: `${all} would have no API`,
        shows: { when: 'takeover', hosts: [to] },
      };
    case 'apiserver-from-pod':
      return closedForPods(all, to, target);
    case 'etcd-client':
      return {
        ...tcp,
        id: 'path-to-etcd',
        what: `the apiserver on ${all} cannot reach the etcd member on ${to}`,
        consequence: 'it has one member fewer to fall back on',
      };
    case 'etcd-peer': {
      const others = fatalLosses(inspected, from, to);
      // Only a path that is blocked in both directions is fatal, because members also send over connections that their peer has opened.
      const isFatal = others.length > 0 && senders.length > 1;
      return {
        ...{ id: 'path-between-members', proof },
        what:
          senders.length > 1
            ? `the etcd members on ${all} cannot reach each other`
            : `the etcd member on ${from} cannot reach that on ${to}`,
        consequence: `etcd ${isFatal ? 'has no quorum' : 'may survive fewer failures than its size suggests'}`,
        remedy: `open port ${target.replace(/.*:/, '')} between ${from} and ${to}, in both directions`,
        shows: isFatal ? { when: 'loss', hosts: others, program: 'etcd' } : undefined,
      };
    }
    case 'vrrp':
      return {
        id: 'path-of-vrrp',
        what: `${to} does not hear VRRP from ${all}`,
        consequence: 'two hosts hold the VIP',
        proof: `none of 10 packets that ${from} sent to ${target} arrived`,
        remedy: `allow IP protocol 112 from ${all} to ${to}; with unicast_peer, list ${to} there`,
        shows: { when: 'takeover', hosts: senders },
      };
    case 'large-packets':
      return {
        id: 'path-loses-large-packets',
        what: `large packets between ${all} and ${to} are lost`,
        consequence: 'connections may open and then hang',
        proof: `small pings from ${from} are answered, those of full size are not`,
        remedy: 'give these hosts the MTU that the network between them carries',
        shows: { when: 'takeover', hosts: [to] },
      };
  }
}

function closedForPods(nodes: string, to: string, target: string): Omit<Defect, 'severity' | 'where'> {
  return {
    id: 'path-to-apiserver',
    what: `pods on ${nodes} cannot reach the apiserver on ${to}`,
    consequence: 'some of their connections to the API fail, and more after the loss of another apiserver',
    proof: `no connection from a pod to ${target} in two attempts`,
    remedy: `open ${target} for pods: check firewalls, routes and network policies`,
    shows: { when: 'takeover', hosts: [to] },
  };
}

/** Returns the etcd hosts whose loss would break the quorum only because the path between these two members is blocked. */
function fatalLosses({ etcdHosts, quorumUnder }: Inspected, from: string, to: string): readonly string[] {
  const cuts = [{ from, to, traffic: 'all' } as const];
  return etcdHosts.filter(
    (host) =>
      quorumUnder({ hostsDown: [host], cuts })?.state === 'lost' &&
      quorumUnder({ hostsDown: [host] })?.state === 'kept',
  );
}
