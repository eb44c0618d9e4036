// The better order for the node that holds the VIP: upgrade-control-plane shows what its upgrade costs otherwise. Unlike in
// kubeadm's documentation, the node is drained first.
import { scenario } from '../harness/index.ts';
import { clearUpgrade, prepareUpgrade, upgradeKubelet, upgradePods } from '../harness/scenario-helpers.ts';

const LEAVES_WITHIN_MS = 15_000;

export default scenario({
  hypothesis:
    'When keepalived is stopped on the VIP holder before this node is upgraded to the next minor release, and started afterwards, ' +
    'the upgrade costs clients no more than the planned move of the VIP.',
  faults: {
    drain: { fault: 'drain', target: 'vip-holder' },
    move: { fault: 'stop-process', target: 'vip-holder', params: { process: 'keepalived' } },
  },
  sameHost: true,
  needs: ['upgrade', 'vrrp'],
  setting: { prepare: prepareUpgrade, clear: clearUpgrade },
  lastingChanges: ['kubeadm upgrades the VIP holder to the next minor release'],
  async steps({ cluster, hosts }) {
    const holders = await hosts('vip-holder');
    return holders.flatMap((holder) => [upgradePods(cluster, holder), upgradeKubelet(cluster, holder)]);
  },
  bodyTimeoutMs: 900_000,
  order: [{ inject: 'drain' }, { inject: 'move' }],
  async body({ cluster, inject, perform, steadyAgain, vipLeaves }) {
    const drain = await inject('drain');
    const move = await inject('move');
    await vipLeaves(move.targets, LEAVES_WITHIN_MS);
    for (const holder of move.targets) {
      await perform(upgradePods(cluster, holder));
      await perform(upgradeKubelet(cluster, holder));
    }
    await move.heal();
    await drain.heal();
    await steadyAgain();
  },
});
