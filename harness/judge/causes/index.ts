// The causes. To add one, write its file and add its line here.
import type { ScenarioRecord } from '../../record/events.ts';
import { counts, type RunResultFile, type ScenarioResult } from '../result.ts';
import { groupedBy } from '../../util/grouped.ts';
import { overlap, type Span } from '../timelines/span.ts';
import { blindHealthCheck } from './blind-health-check.ts';
import { busyMachine } from './busy-machine.ts';
import type { Cause, Proof } from './cause.ts';
import { connectionOutlastsCheck } from './connection-outlasts-check.ts';
import { connectionsFromTheVip } from './connections-from-the-vip.ts';
import { etcdElectsNoLeader } from './etcd-elects-no-leader.ts';
import { etcdWithoutQuorum } from './etcd-without-quorum.ts';
import { hangingHealthCheck } from './hanging-health-check.ts';
import { kubeVipAsksLostMember } from './kube-vip-asks-lost-member.ts';
import { kubeVipKeepsLease } from './kube-vip-keeps-lease.ts';
import { kubeVipMissesRenewal } from './kube-vip-misses-renewal.ts';
import { kubeVipReleasesLate } from './kube-vip-releases-late.ts';
import { leaderLeaseNotExpired } from './leader-lease-not-expired.ts';
import { lostOwnEtcdMember } from './lost-own-etcd-member.ts';
import { missedChanges } from './missed-changes.ts';
import { missedGratuitousArp } from './missed-gratuitous-arp.ts';
import { nodeKeepsLostServer } from './node-keeps-lost-server.ts';
import { ownApiserverWithoutEtcd } from './own-apiserver-without-etcd.ts';
import { podsOfADeadNode } from './pods-of-a-dead-node.ts';
import { readyWithoutEtcd } from './ready-without-etcd.ts';
import { rejectedCertificate } from './rejected-certificate.ts';
import { restartBackOff } from './restart-back-off.ts';
import type { RunCause, ScenarioCause } from './schema.ts';
import { slowHealthCheck } from './slow-health-check.ts';
import { unreachableWebhook } from './unreachable-webhook.ts';
import { vipDoesNotMove } from './vip-does-not-move.ts';
import { vipWaitsForLease } from './vip-waits-for-lease.ts';

const CAUSES: readonly Cause[] = [
  kubeVipKeepsLease,
  kubeVipReleasesLate,
  kubeVipMissesRenewal,
  kubeVipAsksLostMember,
  vipWaitsForLease,
  etcdWithoutQuorum,
  etcdElectsNoLeader,
  lostOwnEtcdMember,
  ownApiserverWithoutEtcd,
  readyWithoutEtcd,
  vipDoesNotMove,
  blindHealthCheck,
  hangingHealthCheck,
  slowHealthCheck,
  missedGratuitousArp,
  connectionsFromTheVip,
  connectionOutlastsCheck,
  missedChanges,
  podsOfADeadNode,
  leaderLeaseNotExpired,
  restartBackOff,
  rejectedCertificate,
  unreachableWebhook,
  nodeKeepsLostServer,
];

/** These explain a failure only if nothing else does. */
const LAST: readonly Cause[] = [busyMachine];

/** Why a scenario failed. Empty if it did not fail, or if no rule proves its cause. */
export function causesOf(record: ScenarioRecord, result: ScenarioResult): readonly ScenarioCause[] {
  if (result.verdict !== 'fail' || record.started.changedByOthers) return [];
  const proven = provenBy(CAUSES, record, result);
  return proven.length > 0 ? proven : provenBy(LAST, record, result);
}

function provenBy(
  causes: readonly Cause[],
  record: ScenarioRecord,
  result: ScenarioResult,
): readonly ScenarioCause[] {
  const proven = causes.flatMap((cause) => {
    const proof = cause.prove(record, result);
    return proof ? [{ cause, proof }] : [];
  });
  const first = firstFailure(result);
  // If it is unknown why that went wrong, everything later may be its consequence.
  if (first && !proven.some(({ proof }) => overlap(timeOf(proof), first))) return [];
  const isConsequence = (name: string): boolean =>
    proven.some(({ cause: { consequences = [], name: other } }) =>
      consequences === 'all' ? other !== name : consequences.includes(name),
    );
  return proven
    .filter(({ cause }) => !isConsequence(cause.name))
    .map(({ cause: { name, title, explanation }, proof }) => ({ name, title, explanation, ...proof }));
}

function firstFailure({ checks }: ScenarioResult): Span | undefined {
  return checks
    .flatMap(({ verdict, moment }) => (verdict === 'fail' && moment ? moment : []))
    .map(({ fromMs, toMs = Infinity }) => ({ fromMs, toMs }))
    .toSorted((one, other) => one.fromMs - other.fromMs)[0];
}

/** From its first step until its effect has ended. */
function timeOf({ steps, effectMs }: Proof): Span {
  const timesMs = steps.map(({ atMs }) => atMs);
  const fromMs = Math.min(...timesMs);
  return { fromMs, toMs: Math.max(...timesMs, fromMs + effectMs) };
}

/** The failures of a run by cause, the one with the largest effect first. Both are absent when they would be empty. */
export function explainedFailures(
  scenarios: readonly ScenarioResult[],
): Pick<RunResultFile, 'causes' | 'unexplained'> {
  const failed = scenarios.filter((one) => counts(one) && one.verdict === 'fail');
  const proven = failed.flatMap(({ name: scenario, causes = [] }) =>
    causes.map((cause) => ({ scenario, cause })),
  );
  const causes = [...groupedBy(proven, ({ cause }) => cause.name).values()]
    .flatMap((group): RunCause[] => {
      const ordered = group.toSorted((one, other) => other.cause.effectMs - one.cause.effectMs);
      const [worst] = ordered;
      if (!worst) return [];
      const effectMs = group.reduce((sum, { cause }) => sum + cause.effectMs, 0);
      return [{ ...worst.cause, effectMs, scenarios: namesOf(ordered.map(({ scenario }) => scenario)) }];
    })
    .toSorted((one, other) => other.effectMs - one.effectMs);
  const unexplained = namesOf(
    failed.filter((one) => (one.causes ?? []).length === 0).map(({ name }) => name),
  );
  return {
    causes: causes.length === 0 ? undefined : causes,
    unexplained: unexplained.length === 0 ? undefined : unexplained,
  };
}

/** A repeated scenario is named once. */
function namesOf(scenarios: readonly string[]): readonly string[] {
  return [...new Set(scenarios)];
}
