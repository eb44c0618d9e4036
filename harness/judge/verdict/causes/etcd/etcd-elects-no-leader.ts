// Enough etcd members are left for a quorum, but they elect no leader. All other causes count as consequences of this cause.
import { damageFromFaults } from '../../../../model/damage.ts';
import { maxEtcdElectionMs } from '../../../../model/timers.ts';
import { formatDuration } from '../../../../util/text.ts';
import { etcdLeaderAt } from '../../../promise/expectations/placement.ts';
import { judgedPromises } from '../../../promise/judged.ts';
import { eventsOfType } from '../../../timeline/scenario-view.ts';
import { AVAILABILITY_SUBJECTS, type Cause, injectionStep } from '../cause.ts';

export const etcdElectsNoLeader: Cause = {
  name: 'etcd-elects-no-leader',
  title: 'The remaining members of etcd elected no leader',
  explanation:
    'Followers talk only to their leader, so a broken link between followers goes unnoticed until the leader fails. Without a leader, no apiserver can read or write.',
  consequences: 'all',
  setting: 'election-timeout of etcd',
  explains: AVAILABILITY_SUBJECTS.filter((subject) => subject !== 'service' && subject !== 'dns'),
  prove(record) {
    const promises = judgedPromises(record).filter(
      ({ part, promised }) =>
        part.definition.capability === 'etcd' && part.phase.kind === 'fault' && promised.kind === 'limits',
    );
    const { phase, open } = promises.find(({ verdict }) => verdict === 'fail')?.part ?? {};
    const remaining = promises.filter(({ part }) => part.phase === phase);
    const isDown =
      remaining.length > 1 && remaining.every(({ part, verdict }) => part.open && verdict === 'fail');
    if (!phase?.fault || !open || !isDown) return undefined;
    const reports = eventsOfType(record.events, 'etcd.member').filter(({ atMs }) => atMs < phase.untilMs);
    const hosts = remaining.flatMap(({ part }) => part.definition.host ?? []);
    const leaders = new Set(
      reports.filter(({ atMs }) => atMs > phase.fromMs).map(({ leaderId }) => leaderId),
    );
    if (reports.some(({ host, memberId }) => hosts.includes(host) && leaders.has(memberId))) return undefined;
    // Members that keep a slow leader report no leader change, which is not a failed election
    // (test/fixtures/runs/cases/leader-without-bandwidth.jsonl.gz).
    const leader = etcdLeaderAt(record, phase.fromMs) ?? '';
    if (leaders.size === 0 && damageFromFaults(...phase.inForce).impairment(leader) !== undefined)
      return undefined;
    const members = hosts.join(' and ');
    const effectMs = phase.untilMs - open.startMs;
    const electionMs = maxEtcdElectionMs(record.run.topology);
    return {
      steps: [
        injectionStep(phase.fault, `${members} are enough for a quorum`),
        { atMs: open.startMs, text: `etcd on ${members} is unhealthy` },
        { atMs: phase.untilMs, text: 'they still have no leader when the fault is healed' },
      ],
      remedy: `Check that ${members} reach each other on the peer port of etcd (2380), and what etcd logs there: an election takes up to ${formatDuration(electionMs)}, but they had no leader for ${formatDuration(effectMs)}.`,
      effectMs,
    };
  },
};
