// The last node in line takes over only at the last failover, so nothing else tries it. etcd keeps all its members.
import { scenario } from '../harness/index.ts';

export default scenario({
  hypothesis:
    'When one apiserver after another dies on the VIP holder, every control-plane node takes over in turn, ' +
    'and does everything that the first one did.',
  faults: {
    crash: { fault: 'kill-process', oneOf: 'masters', params: { process: 'kube-apiserver', stays: true } },
  },
  needs: ['vip', 'vip apiserver', 'several masters'],
  order: ({ hosts }) =>
    hosts
      .filter(({ roles }) => roles.includes('master'))
      .slice(1)
      .flatMap(() => [{ inject: 'crash', on: 'vip-holder' }, { waitMs: 28_000 }] as const),
  async body({ hosts, inject, observe, vipLeaves }) {
    const { length: standbys } = await hosts('standbys');
    const lost: string[] = [];
    while (lost.length < standbys) {
      const [holder] = await hosts('vip-holder');
      if (holder === undefined || lost.includes(holder)) return;
      lost.push(holder);
      await inject('crash', holder);
      await vipLeaves(lost, 20_000);
      // A new leader of the controller-manager starts 15 to 25 s after the fault. holdfast reads the cluster before the next fault, and
      // both together can make requests time out.
      await observe(lost.length < standbys ? 20_000 : 8_000);
    }
  },
});
