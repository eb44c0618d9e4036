// Split brain: the control-plane nodes cannot reach each other, but every other host still reaches all of them.
import { scenario } from '../harness/index.ts';

export default scenario({
  hypothesis:
    'When the control-plane nodes are split into two sides that cannot reach each other, each side elects a ' +
    'VIP holder; once the network is whole again, exactly one node holds the VIP.',
  faults: { partition: { fault: 'partition', target: 'masters' } },
  needs: ['vrrp', 'several masters', 'vip master'],
  async body({ inject, observe }) {
    await inject('partition');
    await observe(12_000);
  },
});
