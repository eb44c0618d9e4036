// Hosts differ in ways that only their own loss shows: an address that names one of them, or the only pod of some kind.
import { scenario } from '../harness/index.ts';

export default scenario({
  hypothesis:
    'When each control-plane node, etcd member and load balancer, and a worker of each zone, loses power in turn, clients lose no more than ' +
    'the design predicts for that host, and the cluster is steady again before the next one.',
  faults: { powerCut: { fault: 'power-off', oneOf: ['masters', 'nodes', 'vip-hosts', 'etcd-members'] } },
  losesQuorum: true,
  bodyTimeoutMs: 1_800_000,
  order: [{ inject: 'powerCut' }],
  async body({ cluster, inject, observe, steadyAgain }) {
    const { hosts } = cluster.topology;
    const isOnlyWorker = ({ roles }: (typeof hosts)[number]): boolean =>
      roles.every((role) => role === 'node');
    // The last worker of a zone stands for it, because power-off-node1 takes the first.
    const workers = new Map(hosts.filter(isOnlyWorker).map((host) => [host.zone, host]));
    for (const { name } of [...hosts.filter((host) => !isOnlyWorker(host)), ...workers.values()]) {
      const powerCut = await inject('powerCut', name);
      await observe(8_000);
      await powerCut.heal();
      await steadyAgain();
    }
  },
});
