// Control-plane nodes need no quorum among themselves: the last of three is enough.
import { scenario } from '../harness/index.ts';

export default scenario({
  hypothesis:
    'When the VIP holder and the next control-plane node in line lose power at once, the third takes over ' +
    'the VIP, and serves the API alone if etcd keeps its quorum.',
  faults: { powerCut: { fault: 'power-off', target: ['vip-holder', 'standby'] } },
  needs: ['vip', 'vip master'],
  checks: ['vip-moved-within-budget'],
  losesQuorum: true,
  async body({ inject, observe, vipLeaves }) {
    const powerCut = await inject('powerCut');
    await vipLeaves(powerCut.targets, 15_000);
    await observe(5_000);
  },
});
