// A node does not notice that the control-plane node that it uses is down, and becomes NotReady too.
//
// Nodes of RKE2, k3s, k0s, MicroK8s and kubespray reach the API through a local load balancer. Before v1.28.9, RKE2's load balancer did not
// check its servers (k3s, pull request 9757), and kept its connections to a failed server.
import { type Description, hostsWithRole } from '../../../domain/description.ts';
import { hasLoopbackEndpoint } from '../../../domain/endpoint.ts';
import { bracketIfIpv6 } from '../../../domain/facts.ts';
import { compareVersions } from '../../../domain/versions.ts';
import type { SilentNodeExamined } from '../../../record/heartbeats.ts';
import { formatDuration } from '../../../util/text.ts';
import { unaffectedNodesNotReady } from '../../promise/expectations/other-nodes.ts';
import {
  injectedFaults,
  recordEndMs,
  type InjectedFault,
  eventsOfType,
} from '../../timeline/scenario-view.ts';
import {
  type Cause,
  hasCheckFailed,
  targetsHost,
  injectionStep,
  POD_DEPENDENT_SUBJECTS,
  type ProofStep,
} from './cause.ts';
import { nodesWithoutRoute } from './node-cannot-reach-api.ts';
import { formerHoldersWithoutApi } from './vip/connections-from-the-vip.ts';

export const nodeKeepsLostServer: Cause = {
  name: 'node-keeps-lost-server',
  title: 'A node kept using a control-plane host that was gone',
  explanation:
    'Kubelet reaches the API through a load balancer on its node, or through a fixed host. While that address leads to a failed host, kubelet cannot report its status, and Kubernetes marks this node as not Ready too.',
  setting: undefined,
  explains: ['nodes', 'node-api', 'scheduling', ...POD_DEPENDENT_SUBJECTS],
  prove(record, result) {
    if (!hasCheckFailed(result, 'other-nodes-ready')) return undefined;
    const { topology } = record.run;
    const others = [...formerHoldersWithoutApi(record), ...nodesWithoutRoute(record)].map(({ node }) => node);
    const lost = unaffectedNodesNotReady(record)
      .filter(({ node, ready, isAlone }) => ready === 'Unknown' && isAlone && !others.includes(node))
      .toSorted((one, other) => one.atMs - other.atMs);
    const [first] = lost;
    const fault = injectedFaults(record).findLast(
      (one) =>
        one.injected.fromMs < (first?.atMs ?? 0) &&
        hostsWithRole(topology, 'master').some(({ name }) => targetsHost(one, name)),
    );
    if (!first || !fault) return undefined;
    const { node, atMs, silentFromMs, readyAgainMs } = first;
    const examined = eventsOfType(record.events, 'node.examined').find(
      (one) => one.node === node && one.atMs > silentFromMs,
    );
    // Without a look at the node, only a route of its own can explain why other clients were served.
    if (!examined && !hasOwnRoute(topology, node)) return undefined;
    const silent = `Kubernetes has not heard from ${node} for ${formatDuration(atMs - silentFromMs)}, although other clients reached the API`;
    return {
      steps: [
        injectionStep(fault),
        ...(examined ? [deadConnectionStep(examined, fault, topology)] : []),
        { atMs, text: silent },
        ...(readyAgainMs === undefined ? [] : [{ atMs: readyAgainMs, text: `${node} is heard again` }]),
      ],
      remedy: nodeBalancerRemedy(topology, lost.map((one) => one.node).join(' and ')),
      effectMs: (readyAgainMs ?? recordEndMs(record)) - atMs,
    };
  },
};

function hasOwnRoute(topology: Description, node: string): boolean {
  const { hosts, cluster } = topology;
  return (
    hasLoopbackEndpoint(topology) ||
    cluster.distribution === 'RKE2' ||
    hosts.some(({ name, kubeletAccess }) => name === node && kubeletAccess)
  );
}

function deadConnectionStep(
  { atMs, node, server, connections }: SilentNodeExamined,
  fault: InjectedFault,
  { hosts }: Description,
): ProofStep {
  const lost = hosts.filter(({ name }) => targetsHost(fault, name));
  const isToLost = ({ peer }: { readonly peer: string }): boolean =>
    lost.some(({ address }) => peer.startsWith(`${bracketIfIpv6(address)}:`));
  const { program = 'kubelet', peer = server } =
    connections.find(isToLost) ?? connections.find((one) => one.program === 'kubelet') ?? {};
  return {
    atMs,
    text: `a new connection from ${node} is answered, but ${program} keeps its old one to ${peer}`,
  };
}

/** client-go reads these variables, whose defaults of 30 and 15 s add up to the 45 s of a silent connection. */
const QUICK_PING_REMEDY =
  'set HTTP2_READ_IDLE_TIMEOUT_SECONDS=5 and HTTP2_PING_TIMEOUT_SECONDS=5 in the environment of kubelet, so that it gives up a silent connection after 10 s instead of 45 s';

function nodeBalancerRemedy(topology: Description, nodes: string): string {
  const { distribution, kubernetesVersion } = topology.cluster;
  if (distribution !== 'RKE2')
    return `On ${nodes}, ${QUICK_PING_REMEDY}. HAProxy can also close the connections to an apiserver that fails its check (on-marked-down shutdown-sessions); nginx has no such checks.`;
  return compareVersions(kubernetesVersion, 'v1.28.9') < 0
    ? `Upgrade RKE2 to v1.28.9 or newer: the load balancer on ${nodes} then closes its connections to a server that fails its health check.`
    : `RKE2's load balancer on ${nodes} should have left that server: see why it did not in the journal of RKE2's unit there. Restart that unit on a node that stays NotReady.`;
}
