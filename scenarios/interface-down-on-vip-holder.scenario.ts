// The VIP holder loses its network and notices it, unlike in isolate-vip-holder.
import { scenario } from '../harness/index.ts';

export default scenario({
  hypothesis:
    'When the network interface of the VIP holder goes down, another control-plane node takes over the VIP within the promised time.',
  faults: { down: { fault: 'interface-down', target: 'vip-holder' } },
  needs: ['vip'],
  checks: ['vip-moved-within-budget'],
  async body({ inject, observe, vipLeaves }) {
    const down = await inject('down');
    await vipLeaves(down.targets, 15_000);
    await observe(8_000);
  },
});
