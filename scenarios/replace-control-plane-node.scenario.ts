// A new machine takes the place of a control-plane node.
import { scenario } from '../harness/index.ts';
import { replaceNode } from '../harness/scenario-helpers.ts';

export default scenario({
  hypothesis:
    'When a control-plane node is drained, removed from the cluster and joins again as a new machine, clients lose at most one ' +
    'failover each time the VIP moves, and no acknowledged write.',
  faults: { drain: { fault: 'drain', target: 'master1' } },
  needs: ['kubeadm', 'several masters'],
  lastingChanges: [
    'the first control-plane node leaves etcd and the API, and joins again with new certificates; it keeps its former ' +
      '/etc/kubernetes in /var/lib/holdfast/replaced-node',
  ],
  steps: async ({ cluster, hosts }) => (await hosts('master1')).map((node) => replaceNode(cluster, node)),
  bodyTimeoutMs: 600_000,
  async body({ cluster, inject, perform }) {
    const drain = await inject('drain');
    for (const node of drain.targets) await perform(replaceNode(cluster, node));
    await drain.heal();
  },
});
