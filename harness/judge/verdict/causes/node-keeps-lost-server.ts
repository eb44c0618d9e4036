// A node does not notice that the control-plane node that it uses is down, and becomes NotReady too.
//
// Nodes of RKE2, k3s, k0s, MicroK8s and kubespray reach the API through a local load balancer. Before v1.28.9, RKE2's load balancer did not
// check its servers (k3s, pull request 9757), and kept its connections to a failed server.
import { type Description, hostsWithRole } from '../../../domain/description.ts';
import { hasLoopbackEndpoint } from '../../../domain/endpoint.ts';
import { endpointUrl } from '../../../domain/facts.ts';
import { compareVersions } from '../../../domain/versions.ts';
import { formatDuration } from '../../../util/text.ts';
import { unaffectedNodesNotReady } from '../../promise/expectations/other-nodes.ts';
import { injectedFaults, recordEndMs } from '../../timeline/scenario-view.ts';
import { type Cause, hasCheckFailed, targetsHost, injectionStep, POD_DEPENDENT_SUBJECTS } from './cause.ts';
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
    const formerHolders = formerHoldersWithoutApi(record).map(({ node }) => node);
    const lost = unaffectedNodesNotReady(record)
      .filter(({ node, ready, isAlone }) => ready === 'Unknown' && isAlone && !formerHolders.includes(node))
      .toSorted((one, other) => one.atMs - other.atMs);
    const [first] = lost;
    const fault = injectedFaults(record).findLast(
      (one) =>
        one.injected.fromMs < (first?.atMs ?? 0) &&
        hostsWithRole(topology, 'master').some(({ name }) => targetsHost(one, name)),
    );
    if (!first || !fault) return undefined;
    const { node, atMs, silentFromMs, readyAgainMs } = first;
    const silent = `Kubernetes has not heard from ${node} for ${formatDuration(atMs - silentFromMs)}, although other clients reached the API`;
    return {
      steps: [
        injectionStep(fault),
        { atMs, text: silent },
        ...(readyAgainMs === undefined ? [] : [{ atMs: readyAgainMs, text: `${node} is Ready again` }]),
      ],
      remedy: nodeBalancerRemedy(topology, lost.map((one) => one.node).join(' and ')),
      effectMs: (readyAgainMs ?? recordEndMs(record)) - atMs,
    };
  },
};

function nodeBalancerRemedy(topology: Description, nodes: string): string {
  const { distribution, kubernetesVersion } = topology.cluster;
  if (hasLoopbackEndpoint(topology))
    return `Let the balancer on ${nodes} check /readyz of each apiserver, and close its connections to one that fails (HAProxy: on-marked-down shutdown-sessions; nginx has no such checks).`;
  if (distribution !== 'RKE2')
    return `Let kubelet on ${nodes} use ${endpointUrl(topology)} like other clients (server in its kubeconfig), or a load balancer that checks /readyz of each apiserver and closes connections to one that fails.`;
  return compareVersions(kubernetesVersion, 'v1.28.9') < 0
    ? `Upgrade RKE2 to v1.28.9 or newer: the load balancer on ${nodes} then closes its connections to a server that fails its health check.`
    : `RKE2's load balancer on ${nodes} should have left that server: see why it did not in the journal of RKE2's unit there. Restart that unit on a node that stays NotReady.`;
}
