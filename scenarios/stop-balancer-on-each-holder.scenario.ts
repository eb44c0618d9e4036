// A failed check must put the second holder below the third host too, which the first failover does not show.
import { scenario } from '../harness/index.ts';

export default scenario({
  hypothesis:
    'When HAProxy or nginx is stopped on one VIP holder after another, the VIP moves each time to a host with a working load balancer.',
  faults: { stop: { fault: 'stop-process', target: 'vip-holder', params: { process: 'balancer' } } },
  needs: ['vip', 'balancer'],
  order: ({ hosts }) => {
    const balancers = hosts.filter(({ roles }) => roles.includes('balancer'));
    const inLine = balancers.length > 0 ? balancers : hosts.filter(({ roles }) => roles.includes('master'));
    return inLine.slice(1).flatMap(() => [{ inject: 'stop' }, { waitMs: 20_000 }] as const);
  },
  async body({ hosts, inject, observe, vipLeaves }) {
    const { length: standbys } = await hosts('standbys');
    const lost: string[] = [];
    while (lost.length < standbys) {
      const [holder] = await hosts('vip-holder');
      // If the VIP has stayed, the outage is what the scenario has found.
      if (holder === undefined || lost.includes(holder)) return;
      lost.push(...(await inject('stop')).targets);
      await vipLeaves(lost, 15_000);
      await observe(8_000);
    }
  },
});
