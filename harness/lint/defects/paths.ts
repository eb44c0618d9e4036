// Finds blocked network paths between hosts that the cluster needs only after a failure.
import type { Defect } from '../../domain/finding.ts';
import type { NetworkPath } from '../../domain/inspection.ts';
import { formatNameList } from '../../util/text.ts';
import { defineRuleSet, weaknessRule } from '../rule.ts';
import { type InspectedCluster, inspectedClusterOf } from './inspected.ts';

export const NETWORK_PATH_RULES = defineRuleSet({
  subject: 'Paths between hosts',
  needs: ['paths'],
  rules: {
    'path-to-apiserver': weaknessRule(
      'A node or its pods cannot reach one of the apiservers.',
      'Open the port of that apiserver.',
    ),
    'path-to-etcd': weaknessRule(
      'An apiserver cannot reach one of its etcd members.',
      'Open the client port of that member.',
    ),
    'path-between-members': weaknessRule(
      'Two etcd members cannot reach each other.',
      'Open the peer port in both directions.',
    ),
    'path-of-vrrp': weaknessRule(
      'A host does not hear the VRRP adverts of another.',
      'Allow IP protocol 112, or list the host in unicast_peer.',
    ),
    'path-loses-large-packets': weaknessRule(
      'Large packets between two hosts are lost.',
      'Set the MTU that the network carries.',
    ),
  },
  borrows: ['vip-blocked'],
  check: (snapshot) => {
    const inspected = inspectedClusterOf(snapshot);
    const closed = inspected.paths.filter((path) => !path.isOpen && shouldReportBlockedPath(inspected, path));
    const proven = closed.filter((path) => hasPassedControl(inspected, path));
    const slowHosts = new Set(closed.filter((path) => !proven.includes(path)).map(({ from }) => from));
    return {
      findings: blockedPathDefects(inspected, proven),
      timedOut: [...slowHosts].map(
        (host) => `the paths from ${host}: none of its connection attempts succeeded in time`,
      ),
    };
  },
});

const isConnectionTest = ({ kind }: NetworkPath): boolean => kind !== 'vrrp' && kind !== 'large-packets';

/**
 * A firewall that drops packets looks like a host that is too busy to run the test. The two differ in whether that host could open another
 * connection at the same time. The tests of VRRP and of large packets have their own controls.
 */
function hasPassedControl({ paths }: InspectedCluster, path: NetworkPath): boolean {
  return (
    !isConnectionTest(path) ||
    paths.some((other) => other.from === path.from && other.isOpen && isConnectionTest(other))
  );
}

function blockedPathDefects(inspected: InspectedCluster, closed: readonly NetworkPath[]): readonly Defect[] {
  const keyOf = ({ kind, from, to }: NetworkPath): string =>
    `${kind} ${kind === 'etcd-peer' ? [from, to].sort().join() : to}`;
  return [...Map.groupBy(closed, keyOf).values()].flatMap((same) => {
    const [path] = same;
    return path
      ? {
          severity: 'weakness',
          where: path.to,
          ...describeBlockedPath(
            inspected,
            path,
            same.map(({ from }) => from),
          ),
        }
      : [];
  });
}

function shouldReportBlockedPath(
  { paths, holder, apiservers }: InspectedCluster,
  { kind, from, to }: NetworkPath,
): boolean {
  const open = paths.filter((other) => other.from === from && other.isOpen);
  const reachesAnother = open.some((other) => other.kind === kind);
  // A network policy may block all apiservers for pods on purpose. An apiserver that the node cannot reach either is reported for the node.
  if (kind === 'apiserver-from-pod')
    return reachesAnother && open.some((other) => other.kind === 'apiserver' && other.to === to);
  // A balancer may listen only on the VIP, or be down. Then no host reaches it.
  if (kind === 'balancer')
    return paths.some((other) => other.kind === kind && other.to === to && other.isOpen);
  if (kind !== 'apiserver') return true;
  // An apiserver that is down has its own finding.
  if (apiservers.find(({ host }) => host === to)?.answers.every(({ outcome }) => outcome === 'silent'))
    return false;
  // Behind a load balancer, it is normal for nodes to reach no apiserver directly.
  return holder !== undefined || reachesAnother;
}

function describeLostLargePackets(all: string, from: string, to: string): Omit<Defect, 'severity' | 'where'> {
  return {
    id: 'path-loses-large-packets',
    what: `large packets between ${all} and ${to} are lost`,
    consequence: 'connections may open and then hang',
    proof: `small pings from ${from} are answered, those of full size are not`,
    remedy: 'give these hosts the MTU that the network between them carries',
    shows: { when: 'takeover', hosts: [to] },
  };
}

function describeBlockedPath(
  inspected: InspectedCluster,
  { kind, from, to, target }: NetworkPath,
  senders: readonly string[],
): Omit<Defect, 'severity' | 'where'> {
  const all = formatNameList(senders);
  const proof = `no connection from ${from} to ${target} in two attempts`;
  const tcp = { proof, remedy: `open ${target} for ${all}: check firewalls and routes` };
  switch (kind) {
    case 'apiserver':
    case 'balancer':
      return {
        ...tcp,
        id: kind === 'balancer' ? 'vip-blocked' : 'path-to-apiserver',
        what: `${all} cannot reach the ${kind === 'balancer' ? 'load balancer' : 'apiserver'} on ${to}`,
        consequence: `${all} would have no API`,
        shows: { when: 'takeover', hosts: [to] },
      };
    case 'apiserver-from-pod':
      return describeBlockedPodPath(all, to, target);
    case 'etcd-client':
      return {
        ...tcp,
        id: 'path-to-etcd',
        what: `the apiserver on ${all} cannot reach the etcd member on ${to}`,
        consequence: 'it has one member fewer to fall back on',
      };
    case 'etcd-peer': {
      const others = hostsCriticalToQuorum(inspected, from, to);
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
      return describeLostLargePackets(all, from, to);
  }
}

function describeBlockedPodPath(
  nodes: string,
  to: string,
  target: string,
): Omit<Defect, 'severity' | 'where'> {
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
function hostsCriticalToQuorum(
  { etcdHosts, quorumUnder }: InspectedCluster,
  from: string,
  to: string,
): readonly string[] {
  const cuts = [{ from, to, traffic: 'all' } as const];
  return etcdHosts.filter(
    (host) =>
      quorumUnder({ hostsDown: [host], cuts })?.state === 'lost' &&
      quorumUnder({ hostsDown: [host] })?.state === 'kept',
  );
}
