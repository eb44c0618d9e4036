// keepalived: a cut link separates the VIP holder's apiserver from etcd, and clients wait until the health check fails
// (test/fixtures/runs/cases/holder-cut-from-etcd-leader.jsonl.gz).
import { etcdHostsUsedBy, hasVrrp, isApiServedByVipHolder } from '../../../../domain/facts.ts';
import type { ScenarioRecord } from '../../../../record/events.ts';
import { formatNameList } from '../../../../util/text.ts';
import { membersCutFromApiserver, membersCutFromLeader } from '../../../../model/cut-from-etcd.ts';
import { damageFromFaults } from '../../../../model/damage.ts';
import { etcdLeaderAt } from '../../../promise/expectations/placement.ts';
import { effectsOfFaults } from '../../../promise/expectations/predictions.ts';
import { recordedCluster } from '../../../promise/expectations/recorded-cluster.ts';
import type { ScenarioResult } from '../../../result/result.ts';
import type { InjectedFault } from '../../../timeline/scenario-view.ts';
import {
  type PhaseOverLimit,
  phasesOverLimit,
  type Cause,
  failedSampleShare,
  injectionStep,
  type CauseProof,
  VIP_DEPENDENT_SUBJECTS,
} from '../cause.ts';
import { fasterHealthCheckRemedy } from '../vip/slow-health-check.ts';

export const holderCutFromEtcd: Cause = {
  name: 'holder-cut-from-etcd',
  title: 'The apiserver with the VIP was cut from etcd',
  explanation:
    'The apiserver keeps running, but it cannot reach an etcd member, or its member cannot reach the leader. Reads and writes hang until the apiserver reports the loss, its health check fails, and the VIP moves.',
  consequences: ['hanging-health-check', 'slow-health-check', 'impaired-holder-keeps-vip'],
  setting: 'check of keepalived',
  explains: VIP_DEPENDENT_SUBJECTS,
  prove(record, result) {
    const { topology } = record.run;
    if (!hasVrrp(topology) || !isApiServedByVipHolder(topology)) return undefined;
    return phasesOverLimit(record, result).flatMap(
      (broken) => proveCutFromEtcd(record, result, broken) ?? [],
    )[0];
  },
};

function proveCutFromEtcd(
  record: ScenarioRecord,
  result: ScenarioResult,
  { phase, fault, time }: PhaseOverLimit,
): CauseProof | undefined {
  const move = result.vip.moves.find(({ atMs }) => atMs > time.fromMs && atMs < phase.untilMs);
  if (move?.from === undefined || move.to === undefined) return undefined;
  const { from, to, atMs: movedMs } = move;
  const cut = describeCutFromEtcd(record, fault, from);
  const share = failedSampleShare(
    record,
    { capability: 'apiserver', host: from },
    { ...time, toMs: movedMs },
  );
  if (cut === undefined || !share) return undefined;
  const faster = fasterHealthCheckRemedy(record, { from, movedMs }, 'paused');
  return {
    steps: [
      injectionStep(fault, cut),
      { atMs: time.fromMs, text: `requests to ${from}, which has the VIP, fail` },
      { atMs: movedMs, text: `${to} takes the VIP` },
    ],
    remedy: faster
      ? `Shorten the health check, which notices the cut like an apiserver that hangs. ${faster}`
      : `Give etcd's traffic a redundant network path: the health check on ${from} is already fast.`,
    effectMs: movedMs - time.fromMs,
  };
}

/**
 * Describes how the fault separates the VIP holder from etcd. Returns undefined if clients cannot reach the holder either, which is a
 * different problem.
 */
function describeCutFromEtcd(
  record: ScenarioRecord,
  fault: InjectedFault,
  holder: string,
): string | undefined {
  const { topology } = record.run;
  if (!damageFromFaults(fault).linked(topology.observer.name, holder)) return undefined;
  const snapshot = { ...recordedCluster(record), etcdLeader: etcdLeaderAt(record, fault.beganMs) };
  const effects = effectsOfFaults([fault]);
  const unreached = membersCutFromApiserver(holder, snapshot, effects);
  if (unreached.length > 0)
    return `the apiserver on ${holder} cannot reach etcd on ${formatNameList(unreached)}`;
  const member = membersCutFromLeader(snapshot, effects).find((one) =>
    etcdHostsUsedBy(topology, holder)?.includes(one),
  );
  return (
    member &&
    `the etcd member on ${member} is cut from ${member === snapshot.etcdLeader ? 'its quorum' : 'the leader'}`
  );
}
