// The etcd leader is defragmented as by a scheduled job, and does not answer meanwhile.
import { scenario } from '../harness/index.ts';

export default scenario({
  hypothesis:
    'While the etcd leader is defragmented, requests may be slow, but no API outage lasts longer than the request timeout of etcd, and no ' +
    'acknowledged write is lost.',
  faults: { defragmentation: { fault: 'etcd-defragment', target: 'etcd-leader' } },
  // The design promises nothing if the quorum needs this member.
  limits: ['api outage 7s'],
  losesQuorum: true,
  async body({ inject, observe }) {
    await inject('defragmentation');
    await observe(10_000);
  },
});
