// A worker joins through the VIP, and the VIP moves during the join.
import { scenario } from '../harness/index.ts';
import { deleteNode, joinNode, labelAllNodes, whyNodeIsNotReady } from '../harness/scenario-helpers.ts';

export default scenario({
  hypothesis: 'A worker that joins through the VIP becomes Ready even if the VIP moves during the join.',
  faults: {
    departure: { fault: 'leave-cluster', target: 'node2' },
    failover: { fault: 'stop-process', target: 'vip-holder', params: { process: 'keepalived' } },
  },
  needs: ['own build', 'vrrp', 'separate workers', 'worker rejoins'],
  checks: ['demands-kept'],
  // The node's pods restart when it joins, which probes inside them would report as outages.
  probes: { without: ['service-from-<node>', 'dns-from-<node>', 'dns-from-<node>-reused'] },
  setting: { prepare: () => Promise.resolve(), clear: labelAllNodes },
  otherChanges: [
    'node2 is deleted from the API and joins again with a new token',
    'the node labels are restored',
  ],
  order: [{ inject: 'departure' }, { waitMs: 1_500 }, { inject: 'failover' }],
  async body({ cluster, demand, inject, observe, signal, vipLeaves }) {
    const departure = await inject('departure');
    const [node = ''] = departure.targets;
    await demand(`${node} removed from the API`, 0, () => deleteNode(cluster, node));

    const joining = joinNode(cluster, node, signal).then(
      () => undefined,
      (thrown: unknown) => (thrown instanceof Error ? thrown.message : 'the join failed'),
    );
    await observe(1_500);
    const failover = await inject('failover');
    await vipLeaves(failover.targets, 10_000);
    await demand(`${node} joined`, 100_000, () => joining);
    await labelAllNodes(cluster);
    await demand(`${node} Ready`, 40_000, () => whyNodeIsNotReady(cluster, node));
    await failover.heal();
    await departure.heal();
  },
});
