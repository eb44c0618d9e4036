// Joins with an unknown and an expired token. The reference document keeps using the token of its kubeadm init, which expires.
import { scenario } from '../harness/index.ts';
import {
  createExpiredToken,
  deleteNode,
  hasKubeletKubeconfig,
  joinExpectingError,
  joinNode,
  labelAllNodes,
  randomBootstrapToken,
  whyNodeIsNotReady,
} from '../harness/scenario-helpers.ts';

export default scenario({
  hypothesis:
    'A join with an unknown or expired token is rejected with a clear reason and leaves the host unchanged; ' +
    'a join with a valid token succeeds.',
  faults: { departure: { fault: 'leave-cluster', target: 'node2' } },
  needs: ['own build', 'separate workers', 'worker rejoins'],
  checks: ['demands-kept'],
  // The node's pods restart when it joins, which probes inside them would report as outages.
  probes: { without: ['service-from-<node>', 'dns-from-<node>', 'dns-from-<node>-reused'] },
  setting: { prepare: () => Promise.resolve(), clear: labelAllNodes },
  otherChanges: [
    'node2 is deleted from the API, fails to join twice, and joins again with a valid token',
    'a bootstrap token is created and expires',
    'the node labels are restored',
  ],
  async body({ cluster, demand, inject, signal }) {
    const departure = await inject('departure');
    const [node = ''] = departure.targets;
    await demand(`${node} removed from the API`, 0, () => deleteNode(cluster, node));
    const bad = { unknown: randomBootstrapToken(), expired: await createExpiredToken(cluster, signal) };
    for (const [what, token] of Object.entries(bad)) {
      const refusal = await joinExpectingError(cluster, node, token, signal);
      await demand(`${what} token rejected by its ID`, 0, () =>
        Promise.resolve(
          refusal?.includes(`token ID "${token.slice(0, 6)}"`)
            ? undefined
            : (refusal ?? 'the join succeeded'),
        ),
      );
      await demand(`${node} has no credentials after the rejected join`, 0, async () =>
        (await hasKubeletKubeconfig(cluster, node)) ? 'it has credentials' : undefined,
      );
    }
    await joinNode(cluster, node, signal);
    await labelAllNodes(cluster);
    await demand(`${node} Ready after joining with a valid token`, 40_000, () =>
      whyNodeIsNotReady(cluster, node),
    );
  },
});
