// The disk of the etcd leader becomes slow. Every entry of its log waits for a write.
import { scenario } from '../harness/index.ts';

export default scenario({
  hypothesis:
    'While the disk of the etcd leader is slow, the outage is no longer than if that member had failed, and no acknowledged write is lost. If etcd ' +
    'needs that member for its quorum, the API may be unavailable.',
  faults: { slowness: { fault: 'disk-slow', target: 'etcd-leader' } },
  losesQuorum: true,
  async body({ inject, observe }) {
    await inject('slowness');
    await observe(10_000);
  },
});
