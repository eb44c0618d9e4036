// etcd keeps a leader that is too slow to commit anything in time.
//
// Followers start an election only if heartbeats stop, and a leader sends heartbeats without waiting for its disk
// (test/fixtures/runs/cases/slow-etcd-leader.jsonl.gz).
import { hostsWithRole } from '../../../domain/description.ts';
import { formatDuration } from '../../../util/text.ts';
import { damageBy } from '../../../model/damage.ts';
import { etcdLeaderAt } from '../../expectations/placement.ts';
import { lengthMs } from '../../timelines/span.ts';
import { brokenPhases, type Cause, failedShare, injection, VIP_USERS } from '../cause.ts';

/** At least this share of the health checks of every follower must fail to prove that the leader is too slow. */
const LEAST_FAILED = 0.1;

export const slowEtcdLeader: Cause = {
  name: 'slow-etcd-leader',
  title: 'etcd keeps a leader that is too slow',
  explanation:
    'Every read and write waits for the leader of etcd. The members replace it only if its heartbeats stop, so one slow host holds up all apiservers.',
  consequences: 'all',
  explains: [...VIP_USERS, 'two holders', 'survivor'],
  prove(record, result) {
    const members = hostsWithRole(record.run.topology, 'etcd').map(({ name }) => name);
    const [proof] = brokenPhases(record, result).flatMap(({ phase, fault, time }) => {
      const damage = damageBy(...phase.inForce);
      const leader = etcdLeaderAt(record, time.fromMs);
      const impairment = leader === undefined ? undefined : damage.impairment(leader);
      const middleMs = time.fromMs + lengthMs(time) / 2;
      const others = members.filter((host) => host !== leader && damage.runsProcess(host, 'etcd'));
      const waits = (host: string): boolean =>
        (failedShare(record, { capability: 'etcd', host }, time) ?? 0) >= LEAST_FAILED;
      if (impairment === undefined || etcdLeaderAt(record, middleMs) !== leader) return [];
      if (others.length === 0 || !others.every(waits)) return [];
      return {
        steps: [
          injection(fault, `${leader} leads etcd, and ${impairment}`),
          {
            atMs: time.fromMs,
            text: `requests fail, and so do the health checks of etcd on ${others.join(' and ')}`,
          },
          { atMs: middleMs, text: `${leader} still leads` },
        ],
        remedy: `Give etcd a disk and CPU time of its own. Alert on etcd_disk_wal_fsync_duration_seconds and etcd_network_peer_round_trip_time_seconds, and take the lead from a slow member with etcdctl move-leader. Requests failed over ${formatDuration(lengthMs(time))}.`,
        effectMs: lengthMs(time),
      };
    });
    return proof;
  },
};
