// The reference design runs an etcd member on this worker. With two members, losing one stops the whole control plane.
import { scenario } from '../harness/index.ts';

export default scenario({
  hypothesis:
    'When node1 loses power, the API stays available and its pods are replaced on other workers only if etcd has quorum without the ' +
    'member on node1, which a two-member cluster does not.',
  faults: { powerCut: { fault: 'power-off', target: 'node1' } },
  losesQuorum: true,
  // Pods stay on a lost node for 5 minutes, unless they say otherwise.
  bodyTimeoutMs: 600_000,
  async body({ inject, isQuorumLost, kubernetesReacts, observe }) {
    await inject('powerCut');
    await (isQuorumLost() ? observe(15_000) : kubernetesReacts());
  },
});
