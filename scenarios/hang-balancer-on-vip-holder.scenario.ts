// A grey failure: the process exists, and the kernel accepts connections for it. Only a check that sends a request notices the failure.
import { scenario } from '../harness/index.ts';

export default scenario({
  hypothesis:
    'When HAProxy or nginx hangs on the VIP holder, the VIP moves to a host with a working load balancer.',
  faults: { hang: { fault: 'pause-process', target: 'vip-holder', params: { process: 'balancer' } } },
  needs: ['vip', 'balancer'],
  checks: ['vip-moved-within-budget'],
  async body({ inject, observe, vipLeaves }) {
    const hang = await inject('hang');
    await vipLeaves(hang.targets, 15_000);
    await observe(4_000);
  },
});
