// The host and its keepalived keep running, so only a check that notices the load balancer moves the VIP.
import { scenario } from '../harness/index.ts';

export default scenario({
  hypothesis:
    'When HAProxy or nginx is stopped on the VIP holder, the VIP moves to a host with a working load balancer.',
  faults: { stop: { fault: 'stop-process', target: 'vip-holder', params: { process: 'balancer' } } },
  needs: ['vip', 'balancer'],
  checks: ['vip-moved-within-budget'],
  async body({ inject, observe, vipLeaves }) {
    const stop = await inject('stop');
    await vipLeaves(stop.targets, 15_000);
    await observe(4_000);
  },
});
