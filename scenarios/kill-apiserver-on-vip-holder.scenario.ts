// Tests keepalived's health check: the local apiserver is gone, so the VIP has to move.
import { scenario } from '../harness/index.ts';

export default scenario({
  hypothesis:
    'When the apiserver on the VIP holder dies and is not restarted, the VIP moves to a control-plane node ' +
    'with a working apiserver within the promised time.',
  faults: {
    crash: {
      fault: 'kill-process',
      target: 'vip-holder',
      params: { process: 'kube-apiserver', stays: true },
    },
  },
  needs: ['vip', 'vip apiserver'],
  checks: ['vip-moved-within-budget'],
  async body({ inject, observe, vipLeaves }) {
    const crash = await inject('crash');
    await vipLeaves(crash.targets, 15_000);
    await observe(4_000);
  },
});
