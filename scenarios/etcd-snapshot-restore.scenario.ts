// All members of etcd are lost, and the cluster continues from a snapshot, in the order that the documentation of Kubernetes gives.
import { scenario } from '../harness/index.ts';
import { clearEtcdSnapshot, restoreEtcd, saveEtcd } from '../harness/scenario-helpers.ts';

export default scenario({
  hypothesis:
    'After all etcd members are lost and restored from a snapshot, the cluster is whole, and has lost less than a minute of writes.',
  drill: {},
  limits: ['data loss 60s'],
  faults: {
    loss: { fault: 'kill-process', target: 'etcd-members', params: { process: 'etcd', stays: true } },
    stop: { fault: 'kill-process', target: 'masters', params: { process: 'kube-apiserver', stays: true } },
  },
  losesQuorum: true,
  needs: ['kubeadm'],
  setting: { prepare: clearEtcdSnapshot, clear: clearEtcdSnapshot },
  lastingChanges: [
    'etcd is restored from a snapshot, so everything written after it is lost; each member keeps its former data in member.before-restore',
  ],
  steps: ({ cluster }) => Promise.resolve([restoreEtcd(cluster)]),
  order: [{ inject: 'loss' }, { inject: 'stop' }],
  async body({ cluster, inject, observe, perform }) {
    const snapshot = await saveEtcd(cluster);
    await observe(5_000);
    const loss = await inject('loss');
    await observe(3_000);
    // Otherwise they would still serve what they remember. Without etcd, they take half a minute to end by themselves.
    const stop = await inject('stop');
    await perform(restoreEtcd(cluster, snapshot));
    await loss.heal();
    await stop.heal();
  },
});
