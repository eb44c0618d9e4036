// The etcd leader is far away, as with members in several data centres.
import { scenario } from '../harness/index.ts';

export default scenario({
  hypothesis:
    'While packets of the etcd leader are delayed, clients lose no more than with the loss of that member, and no acknowledged write. If ' +
    'etcd needs that member for its quorum, the design promises no API.',
  faults: { delay: { fault: 'delay', target: 'etcd-leader' } },
  losesQuorum: true,
  async body({ inject, observe }) {
    await inject('delay');
    await observe(10_000);
  },
});
