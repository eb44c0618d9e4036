// A control-plane node fails, and the VIP has to move without manual intervention.
import { scenario } from '../harness/index.ts';

export default scenario({
  hypothesis:
    'When the VIP holder loses power, another control-plane node takes over the VIP within the promised ' +
    'time and serves API clients; when power returns, the failed node becomes Ready again.',
  faults: { powerCut: { fault: 'power-off', target: 'vip-holder' } },
  needs: ['vip'],
  checks: ['vip-moved-within-budget'],
  async body({ inject, observe, vipLeaves }) {
    const powerCut = await inject('powerCut');
    await vipLeaves(powerCut.targets, 15_000);
    await observe(4_000);
  },
});
