// The apiserver on the VIP holder is running but cannot reach its store.
import { scenario } from '../harness/index.ts';

export default scenario({
  hypothesis:
    'When the VIP holder cannot reach etcd, its health check fails and the VIP moves to a control-plane node ' +
    'that can.',
  faults: { cut: { fault: 'cut-link', target: 'vip-holder', params: { to: 'etcd' } } },
  needs: ['vip', 'vip apiserver', 'remote etcd'],
  checks: ['vip-moved-within-budget'],
  async body({ inject, observe, vipLeaves }) {
    const cut = await inject('cut');
    await vipLeaves(cut.targets, 20_000);
    await observe(6_000);
  },
});
