// etcd loses its quorum, and writes fail until a member is back.
// https://etcd.io/docs/v3.5/faq/ ("What is failure tolerance?")
import { minMembersToTolerate } from '../../../../domain/quorum.ts';
import type { ScenarioRecord } from '../../../../record/events.ts';
import { pluralize, formatDuration } from '../../../../util/text.ts';
import { recordedQuorum } from '../../../promise/expectations/recorded-cluster.ts';
import { maxEtcdElectionMs } from '../../../../model/timers.ts';
import { type InjectedFault, injectedFaults, probeSeriesOf } from '../../../timeline/scenario-view.ts';
import type { Streak } from '../../../timeline/streaks.ts';
import { API_DEPENDENT_SUBJECTS, type Cause, faultsDuring, hasCheckFailed, injectionStep } from '../cause.ts';

export const etcdWithoutQuorum: Cause = {
  name: 'etcd-without-quorum',
  title: 'etcd lost its quorum',
  explanation:
    'etcd accepts writes only while more than half of its members are running. Until enough of them are back, the API refuses all changes, and reads that must be up to date fail too.',
  setting: undefined,
  explains: API_DEPENDENT_SUBJECTS,
  prove(record, result) {
    // The design predicts the loss of the quorum, so it is a failure only if it breaks one of the user's limits.
    if (!hasCheckFailed(result, 'limits-kept')) return undefined;
    const loss = injectedFaults(record).flatMap((fault) => quorumLossOutages(record, fault))[0];
    if (!loss) return undefined;
    const { fault, outage, members, lost, needed } = loss;
    const { startMs, endMs, lastFailedMs } = outage;
    const effectMs = (endMs ?? lastFailedMs) - startMs;
    const electionMs = maxEtcdElectionMs(record.run.topology);
    const gain = electionMs === Infinity ? 'one election' : `up to ${formatDuration(electionMs)}`;
    return {
      steps: [
        injectionStep(fault, `${members - lost.length} of ${pluralize(members, 'etcd member')} left`),
        { atMs: startMs, text: 'writes fail' },
        ...(endMs === undefined ? [] : [{ atMs: endMs, text: 'writes succeed again' }]),
      ],
      remedy: `Run ${needed} etcd members (now ${members}) on hosts that fail independently: the loss of ${lost.join(' and ')} then stops writes for ${gain} instead of ${formatDuration(effectMs)}.`,
      effectMs,
      untilMs: fault.healed?.atMs,
    };
  },
};

interface LostQuorum {
  readonly members: number;
  readonly lost: readonly string[];
  /** The size of an etcd cluster that would keep its quorum without the lost members. */
  readonly needed: number;
}

interface QuorumLossOutage extends LostQuorum {
  readonly fault: InjectedFault;
  /** The longest outage of writes during the fault. */
  readonly outage: Streak;
}

/**
 * Describes the loss of etcd's quorum by a fault, together with the faults that were already active.
 * @returns undefined if the quorum is kept, or if only a network partition breaks it, because more members would not help then
 */
export function quorumLostBy(record: ScenarioRecord, fault: InjectedFault): LostQuorum | undefined {
  const { toMs } = fault.injected;
  const { state, alive, members } = recordedQuorum(record, faultsDuring(record, { fromMs: toMs, toMs }));
  const lost = members.filter((member) => !alive.includes(member));
  if (state !== 'lost' || lost.length === 0) return undefined;
  return { members: members.length, lost, needed: minMembersToTolerate(lost.length) };
}

function quorumLossOutages(record: ScenarioRecord, fault: InjectedFault): QuorumLossOutage[] {
  const quorum = quorumLostBy(record, fault);
  if (!quorum) return [];
  const { fromMs } = fault.injected;
  const healedMs = fault.healed?.atMs ?? Infinity;
  const [outage] = probeSeriesOf(record)
    .filter(({ definition }) => definition.capability === 'api-write')
    .flatMap(({ streaks }) => streaks)
    .filter(({ startMs, lastFailedMs }) => startMs <= healedMs && lastFailedMs >= fromMs)
    .toSorted((one, other) => other.lowerMs - one.lowerMs);
  return outage ? [{ ...quorum, fault, outage }] : [];
}
