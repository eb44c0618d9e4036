// API clients are back within seconds of a failover. kube-proxy notices the dead connection to its former apiserver much later, and
// until then no node learns of new Services and pods.
import { scenario } from '../harness/index.ts';
import { demandNewService } from '../harness/scenario-helpers.ts';

export default scenario({
  hypothesis: 'When the VIP has moved, a new Service answers on every node within 60 s.',
  faults: { stop: { fault: 'stop-process', target: 'vip-holder', params: { process: 'keepalived' } } },
  needs: ['vrrp', 'workload'],
  checks: ['vip-moved-within-budget', 'demands-kept'],
  otherChanges: ['a second Service for logapi exists for a while'],
  async body({ cluster, demand, inject, vipLeaves }) {
    // This also makes the figure repeatable, because kube-proxy asks for a sign of life 30 s after the last change.
    await demandNewService({ cluster, demand }, 90_000);
    const stop = await inject('stop');
    await vipLeaves(stop.targets, 10_000);
    await demandNewService({ cluster, demand }, 60_000);
  },
});
