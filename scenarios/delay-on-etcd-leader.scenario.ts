// The etcd leader is far away, as with members in several data centres.
import { scenario } from '../harness/index.ts';

export default scenario({
  hypothesis:
    'While packets of the etcd leader are delayed, the outage is no longer than if that member had failed, and no acknowledged write is lost. If ' +
    'etcd needs that member for its quorum, the API may be unavailable.',
  faults: { delay: { fault: 'delay', target: 'etcd-leader' } },
  losesQuorum: true,
  async body({ inject, observe }) {
    await inject('delay');
    await observe(10_000);
  },
});
