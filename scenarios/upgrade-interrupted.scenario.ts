// A control-plane node loses its power while kubeadm upgrades it. Then kubeadm is started again, as its documentation says.
import { scenario } from '../harness/index.ts';
import {
  clearUpgrade,
  outdatedMasters,
  prepareUpgrade,
  upgradeKubelet,
  upgradePods,
} from '../harness/scenario-helpers.ts';

/** By then, the VIP has left the node, and kubeadm waits for the new apiserver. */
const CUT_AFTER_MS = 10_000;
const OFF_MS = 10_000;

export default scenario({
  hypothesis:
    'When a control-plane node loses its power while kubeadm upgrades it, the others serve clients, and the upgrade can be ' +
    'continued after the node is back.',
  faults: {
    drain: { fault: 'drain', oneOf: 'masters' },
    powerCut: { fault: 'power-off', oneOf: 'masters' },
  },
  sameHost: true,
  needs: ['upgrade'],
  setting: { prepare: prepareUpgrade, clear: clearUpgrade },
  lastingChanges: ['kubeadm upgrades one control-plane node to the next minor release'],
  async steps({ cluster }) {
    const { names } = await outdatedMasters(cluster);
    const [master = ''] = names;
    return [upgradePods(cluster, master), upgradeKubelet(cluster, master)];
  },
  bodyTimeoutMs: 900_000,
  order: [{ inject: 'powerCut' }, { heal: 'powerCut' }, { inject: 'drain' }],
  async body({ cluster, inject, observe, perform, steadyAgain }) {
    const { names } = await outdatedMasters(cluster);
    const [master = ''] = names;
    const interrupted = upgradePods(cluster, master, async () => {
      await observe(CUT_AFTER_MS);
      const powerCut = await inject('powerCut', master);
      await observe(OFF_MS);
      await powerCut.heal();
    });
    await perform(interrupted);
    const drain = await inject('drain', master);
    await perform(upgradeKubelet(cluster, master));
    await drain.heal();
    await steadyAgain();
  },
});
