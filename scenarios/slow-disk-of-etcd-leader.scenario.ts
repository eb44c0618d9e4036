// The disk of the etcd leader becomes slow. Every entry of its log waits for a write.
import { scenario } from '../harness/index.ts';

export default scenario({
  hypothesis:
    'While the disk of the etcd leader is slow, clients lose no more than with the loss of that member, and no acknowledged write. If etcd ' +
    'needs that member for its quorum, the design promises no API.',
  faults: { slowness: { fault: 'disk-slow', target: 'etcd-leader' } },
  losesQuorum: true,
  async body({ inject, observe }) {
    await inject('slowness');
    await observe(10_000);
  },
});
