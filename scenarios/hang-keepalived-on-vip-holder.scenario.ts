// A hung keepalived sends no adverts, but its host keeps the VIP address.
import { scenario } from '../harness/index.ts';

export default scenario({
  hypothesis:
    'When keepalived hangs on the VIP holder, another control-plane node takes over the VIP within the ' +
    'promised time, and both have the address until keepalived resumes.',
  faults: { hang: { fault: 'pause-process', target: 'vip-holder', params: { process: 'keepalived' } } },
  needs: ['vrrp'],
  checks: ['vip-moved-within-budget'],
  async body({ inject, observe, vipLeaves }) {
    const hang = await inject('hang');
    await vipLeaves(hang.targets, 10_000);
    await observe(6_000);
  },
});
