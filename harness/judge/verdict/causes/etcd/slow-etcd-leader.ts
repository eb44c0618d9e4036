// etcd keeps a leader that is too slow to commit anything in time.
//
// Followers start an election only if heartbeats stop, and a leader sends heartbeats without waiting for its disk
// (test/fixtures/runs/cases/slow-etcd-leader.jsonl.gz).
import { hostsWithRole } from '../../../../domain/description.ts';
import { damageFromFaults } from '../../../../model/damage.ts';
import { formatDuration } from '../../../../util/text.ts';
import { etcdLeaderAt } from '../../../promise/expectations/placement.ts';
import { eventsOfType } from '../../../timeline/scenario-view.ts';
import { spanLengthMs } from '../../../timeline/span.ts';
import {
  phasesOverLimit,
  type Cause,
  failedSampleShare,
  injectionStep,
  VIP_DEPENDENT_SUBJECTS,
} from '../cause.ts';

/** At least this share of the health checks of every follower must fail to prove that the leader is too slow. */
const MIN_FAILED_CHECK_SHARE = 0.1;

export const slowEtcdLeader: Cause = {
  name: 'slow-etcd-leader',
  title: 'etcd keeps a leader that is too slow',
  explanation:
    'Every read and write waits for the leader of etcd. The members replace it only if its heartbeats stop, so one slow host holds up all apiservers.',
  consequences: 'all',
  setting: undefined,
  explains: [...VIP_DEPENDENT_SUBJECTS, 'two holders', 'survivor'],
  prove(record, result) {
    const members = hostsWithRole(record.run.topology, 'etcd').map(({ name }) => name);
    const [proof] = phasesOverLimit(record, result).flatMap(({ phase, fault, time }) => {
      const damage = damageFromFaults(...phase.inForce);
      const leader = etcdLeaderAt(record, time.fromMs);
      const impairment = leader === undefined ? undefined : damage.impairment(leader);
      const middleMs = time.fromMs + spanLengthMs(time) / 2;
      const others = members.filter((host) => host !== leader && damage.runsProcess(host, 'etcd'));
      const waits = (host: string): boolean =>
        (failedSampleShare(record, { capability: 'etcd', host }, time) ?? 0) >= MIN_FAILED_CHECK_SHARE;
      if (impairment === undefined || etcdLeaderAt(record, middleMs) !== leader) return [];
      if (others.length === 0 || !others.every(waits)) return [];
      const replaced = eventsOfType(record.events, 'etcd.member').find(
        ({ atMs }) => atMs > middleMs && etcdLeaderAt(record, atMs) !== leader,
      );
      return {
        steps: [
          injectionStep(fault, `${leader} leads etcd, and ${impairment}`),
          {
            atMs: time.fromMs,
            text: `requests fail, and so do the health checks of etcd on ${others.join(' and ')}`,
          },
          { atMs: middleMs, text: `${leader} still leads` },
        ],
        remedy: `Give etcd a disk and CPU time of its own. Alert on etcd_disk_wal_fsync_duration_seconds and etcd_network_peer_round_trip_time_seconds, and take the lead from a slow member with etcdctl move-leader. Requests failed over ${formatDuration(spanLengthMs(time))}.`,
        effectMs: spanLengthMs(time),
        untilMs: Math.min(phase.untilMs, replaced?.atMs ?? Infinity),
      };
    });
    return proof;
  },
};
