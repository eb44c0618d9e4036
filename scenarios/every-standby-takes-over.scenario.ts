// Behind a load balancer, the loss of an apiserver does not move the VIP. Only this scenario then tries the keepalived and the balancer of
// the last host in line while etcd has all its members.
import { scenario } from '../harness/index.ts';

export default scenario({
  hypothesis:
    'When keepalived stops on one VIP holder after another, every standby takes over in turn and serves API ' +
    'clients.',
  faults: { stop: { fault: 'stop-process', target: 'vip-holder', params: { process: 'keepalived' } } },
  needs: ['vrrp', 'several masters'],
  order: ({ hosts }) => {
    const balancers = hosts.filter(({ roles }) => roles.includes('balancer'));
    const inLine = balancers.length > 0 ? balancers : hosts.filter(({ roles }) => roles.includes('master'));
    return inLine.slice(1).flatMap(() => [{ inject: 'stop' }, { waitMs: 18_000 }] as const);
  },
  async body({ hosts, inject, observe, vipLeaves }) {
    const { length: standbys } = await hosts('standbys');
    const lost: string[] = [];
    while (lost.length < standbys) {
      // If no standby has taken over, the outage is what the scenario has found.
      const isHeld = await hosts('vip-holder').then(
        () => true,
        () => false,
      );
      if (!isHeld) return;
      lost.push(...(await inject('stop')).targets);
      await vipLeaves(lost, 10_000);
      await observe(8_000);
    }
  },
});
