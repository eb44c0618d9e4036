// The list of all known causes. To add a cause, write its file and add it to `CAUSES`.
import { withMistakeOfDrill } from '../drill/cause.ts';
import { ROLLOUT_MISTAKES } from '../drill/rollout-mistakes.ts';
import type { ScenarioRecord } from '../../../record/events.ts';
import { countsTowardsVerdict, type RunResultFile, type ScenarioResult } from '../../result/result.ts';
import { unexplainedViolations } from '../violations/violations.ts';
import { allPodsOnOneNode } from './all-pods-on-one-node.ts';
import { busyMachine } from './busy-machine.ts';
import type { Cause, CauseProof } from './cause.ts';
import { matchCausesToViolations } from './claims.ts';
import { endpointOnOneHost } from './endpoint-on-one-host.ts';
import { apiserverKeepsSilentMember } from './etcd/apiserver-keeps-silent-member.ts';
import { etcdConnectsFromTheVip } from './etcd/etcd-connects-from-the-vip.ts';
import { etcdElectsNoLeader } from './etcd/etcd-elects-no-leader.ts';
import { etcdWithoutQuorum } from './etcd/etcd-without-quorum.ts';
import { holderCutFromEtcd } from './etcd/holder-cut-from-etcd.ts';
import { lostOwnEtcdMember } from './etcd/lost-own-etcd-member.ts';
import { memberReturnsWithoutLeader } from './etcd/member-returns-without-leader.ts';
import { ownApiserverWithoutEtcd } from './etcd/own-apiserver-without-etcd.ts';
import { readyWithoutEtcd } from './etcd/ready-without-etcd.ts';
import { slowEtcdLeader } from './etcd/slow-etcd-leader.ts';
import { hiddenDefectCauses } from './hidden-defects.ts';
import { leaderLeaseNotExpired } from './leader-lease-not-expired.ts';
import { missedEndpointChanges } from './missed-changes.ts';
import { noOtherMaster } from './no-other-master.ts';
import { nodeCannotReachApi } from './node-cannot-reach-api.ts';
import { nodeKeepsLostServer } from './node-keeps-lost-server.ts';
import { podsOfADeadNode } from './pods-of-a-dead-node.ts';
import { rejectedCertificate } from './rejected-certificate.ts';
import { restartBackOff } from './restart-back-off.ts';
import type { RunCause, ScenarioCause } from '../../result/causes.ts';
import { unreachablePodsStayReady } from './unreachable-pods-stay-ready.ts';
import { unreachableWebhook } from './unreachable-webhook.ts';
import { balancerKeepsLostServer } from './vip/balancer-keeps-lost-server.ts';
import { balancerUsesUnreadyApiserver } from './vip/balancer-uses-unready-apiserver.ts';
import { blindHealthCheck } from './vip/blind-health-check.ts';
import { briefTakeover } from './vip/brief-takeover.ts';
import { checkKeptSucceeding } from './vip/check-kept-succeeding.ts';
import { checkNeverRan } from './vip/check-never-ran.ts';
import { checkWasDisabled } from './vip/check-was-disabled.ts';
import { connectionOutlastsCheck } from './vip/connection-outlasts-check.ts';
import { connectionsFromTheVip } from './vip/connections-from-the-vip.ts';
import { hangingHealthCheck } from './vip/hanging-health-check.ts';
import { holdersLoseEachOther } from './vip/holders-lose-each-other.ts';
import { impairedHolderKeepsVip } from './vip/impaired-holder-keeps-vip.ts';
import { kubeVipAsksLostMember } from './vip/kube-vip-asks-lost-member.ts';
import { kubeVipKeepsLease } from './vip/kube-vip-keeps-lease.ts';
import { kubeVipMissesRenewal } from './vip/kube-vip-misses-renewal.ts';
import { kubeVipReleasesLate } from './vip/kube-vip-releases-late.ts';
import { missedGratuitousArp } from './vip/missed-gratuitous-arp.ts';
import { secondHolderCannotServe } from './vip/second-holder-cannot-serve.ts';
import { slowHealthCheck } from './vip/slow-health-check.ts';
import { standbysTakeOverTogether } from './vip/standbys-take-over-together.ts';
import { vipDoesNotMove } from './vip/vip-does-not-move.ts';
import { vipReturnsTooEarly } from './vip/vip-returns-too-early.ts';
import { vipStaysWithoutBalancer } from './vip/vip-stays-without-balancer.ts';
import { vipWaitsForLease } from './vip/vip-waits-for-lease.ts';

export const CAUSES: readonly Cause[] = [
  noOtherMaster,
  endpointOnOneHost,
  kubeVipKeepsLease,
  kubeVipReleasesLate,
  kubeVipMissesRenewal,
  kubeVipAsksLostMember,
  vipWaitsForLease,
  etcdWithoutQuorum,
  etcdElectsNoLeader,
  slowEtcdLeader,
  lostOwnEtcdMember,
  holderCutFromEtcd,
  memberReturnsWithoutLeader,
  apiserverKeepsSilentMember,
  etcdConnectsFromTheVip,
  ownApiserverWithoutEtcd,
  readyWithoutEtcd,
  checkNeverRan,
  checkWasDisabled,
  vipStaysWithoutBalancer,
  vipDoesNotMove,
  blindHealthCheck,
  checkKeptSucceeding,
  hangingHealthCheck,
  slowHealthCheck,
  missedGratuitousArp,
  standbysTakeOverTogether,
  briefTakeover,
  vipReturnsTooEarly,
  secondHolderCannotServe,
  holdersLoseEachOther,
  impairedHolderKeepsVip,
  connectionsFromTheVip,
  connectionOutlastsCheck,
  balancerKeepsLostServer,
  balancerUsesUnreadyApiserver,
  missedEndpointChanges,
  allPodsOnOneNode,
  podsOfADeadNode,
  unreachablePodsStayReady,
  leaderLeaseNotExpired,
  restartBackOff,
  rejectedCertificate,
  unreachableWebhook,
  nodeCannotReachApi,
  nodeKeepsLostServer,
];

/** The cause ids that holdfast.yaml can accept, in addition to the ids of hidden defects. */
export const CAUSE_NAMES: readonly string[] = [...CAUSES, ...ROLLOUT_MISTAKES, busyMachine].map(
  ({ name }) => name,
);

/** Adds the proven causes to the result, and their names to each violation that they explain. */
export function withProvenCauses(record: ScenarioRecord, result: ScenarioResult): ScenarioResult {
  if (record.started.changedByOthers) return result;
  if (result.drill) return withMistakeOfDrill(record, result);
  if (!result.violations) return withCausesWithinLimits(record, result);
  const proven = matchCausesToViolations([...hiddenDefectCauses(record), ...CAUSES], record, result);
  // A busy machine explains a failure only if nothing else does.
  const claims = proven.length > 0 ? proven : matchCausesToViolations([busyMachine], record, result);
  if (claims.length === 0) return result;
  return {
    ...result,
    violations: result.violations.map((violation) => {
      const causes = claims.flatMap(({ cause, violations }) =>
        violations.includes(violation) ? cause.name : [],
      );
      return causes.length === 0 ? violation : { ...violation, causes };
    }),
    causes: claims.map(({ cause, proof }) => toScenarioCause(cause, proof)),
  };
}

function withCausesWithinLimits(record: ScenarioRecord, result: ScenarioResult): ScenarioResult {
  if (result.verdict !== 'pass') return result;
  const causes = CAUSES.flatMap((cause) => {
    const proof = cause.isReportedWithinLimits && cause.prove(record, result);
    return proof ? toScenarioCause(cause, proof) : [];
  });
  if (causes.length === 0) return result;
  const findings = causes.map(({ title, remedy }) => `${title}. Remedy: ${remedy}`);
  return { ...result, causesWithinLimits: causes, findings: [...findings, ...result.findings] };
}

function toScenarioCause(
  { name, title, explanation }: Cause,
  { steps, remedy, effectMs }: CauseProof,
): ScenarioCause {
  return { name, title, explanation, steps, remedy, effectMs };
}

/**
 * Groups the failures of a run by cause, the largest effect first, and lists the scenarios with unexplained violations. An empty list is
 * returned as undefined.
 */
export function groupFailuresByCause(
  scenarios: readonly ScenarioResult[],
): Pick<RunResultFile, 'causes' | 'unexplained'> {
  const counted = scenarios.filter(countsTowardsVerdict);
  const proven = counted.flatMap(({ name: scenario, causes = [] }) =>
    causes.map((cause) => ({ scenario, cause })),
  );
  const causes = [...Map.groupBy(proven, ({ cause }) => cause.name).values()]
    .flatMap((group): RunCause[] => {
      const ordered = group.toSorted((one, other) => other.cause.effectMs - one.cause.effectMs);
      const [worst] = ordered;
      if (!worst) return [];
      const effectMs = group.reduce((sum, { cause }) => sum + cause.effectMs, 0);
      return [{ ...worst.cause, effectMs, scenarios: [...new Set(ordered.map(({ scenario }) => scenario))] }];
    })
    .toSorted((one, other) => other.effectMs - one.effectMs);
  const unexplained = new Set(
    counted.flatMap((one) => (unexplainedViolations(one).length > 0 ? one.name : [])),
  );
  return {
    causes: causes.length === 0 ? undefined : causes,
    unexplained: unexplained.size === 0 ? undefined : [...unexplained],
  };
}
