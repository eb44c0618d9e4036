// What an upgrade to the next minor release costs clients, with kubeadm and the order that its documentation gives.
import { scenario } from '../harness/index.ts';
import {
  clearUpgrade,
  outdatedMasters,
  prepareUpgrade,
  upgradeKubelet,
  upgradePods,
} from '../harness/scenario-helpers.ts';

export default scenario({
  hypothesis:
    'When kubeadm upgrades all control-plane nodes to the next minor release one after another, each step costs clients at ' +
    'most one failover, and no acknowledged write is lost.',
  faults: { drain: { fault: 'drain', oneOf: 'masters' } },
  sameHost: true,
  needs: ['upgrade'],
  setting: { prepare: prepareUpgrade, clear: clearUpgrade },
  lastingChanges: ['kubeadm upgrades each control-plane node to the next minor release'],
  async steps({ cluster }) {
    const { names } = await outdatedMasters(cluster);
    return names.flatMap((master) => [upgradePods(cluster, master), upgradeKubelet(cluster, master)]);
  },
  bodyTimeoutMs: 1_200_000,
  order: [{ inject: 'drain' }],
  async body({ cluster, inject, perform, steadyAgain }) {
    const { names } = await outdatedMasters(cluster);
    for (const master of names) {
      await perform(upgradePods(cluster, master));
      const drain = await inject('drain', master);
      await perform(upgradeKubelet(cluster, master));
      await drain.heal();
      await steadyAgain();
    }
  },
});
