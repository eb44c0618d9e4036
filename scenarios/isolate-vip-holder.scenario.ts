// Network failure on the VIP holder: its cable is out, but the interface stays up.
import { scenario } from '../harness/index.ts';

export default scenario({
  hypothesis:
    'When the VIP holder is cut off from all other hosts, another control-plane node takes over the VIP ' +
    'within the promised time and serves API clients; once the network is back, exactly one node holds the ' +
    'VIP.',
  faults: { isolation: { fault: 'isolate-host', target: 'vip-holder' } },
  needs: ['vip'],
  checks: ['vip-moved-within-budget'],
  async body({ inject, observe, vipLeaves }) {
    const isolation = await inject('isolation');
    await vipLeaves(isolation.targets, 15_000);
    await observe(8_000);
  },
});
