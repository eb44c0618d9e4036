// Stacked etcd: the apiserver with the VIP loses its etcd member and uses no other.
//
// kubeadm configures each apiserver to use only the member on its own host (kubernetes.io, "Options for Highly Available Topology").
import { type Description, hostsWithRole } from '../../../../domain/description.ts';
import { usesOnlyLocalEtcdMember } from '../../../../domain/facts.ts';
import type { ScenarioRecord } from '../../../../record/events.ts';
import { formatDuration } from '../../../../util/text.ts';
import { damageFromFaults } from '../../../../model/damage.ts';
import { impact } from '../../../../model/impact.ts';
import { recordedCluster, recordedQuorum } from '../../../promise/expectations/recorded-cluster.ts';
import type { OutageResult, ScenarioResult } from '../../../result/result.ts';
import { type InjectedFault, injectedFaults, vrrpInstancesAt } from '../../../timeline/scenario-view.ts';
import { vipHoldersAt } from '../../../timeline/vip-view.ts';
import {
  apiRecoverySteps,
  type Cause,
  faultsDuring,
  outagesOverUserLimit,
  injectionStep,
  VIP_DEPENDENT_SUBJECTS,
} from '../cause.ts';
import { allEtcdServersDrawback } from '../vip/kube-vip-lease.ts';

export const lostOwnEtcdMember: Cause = {
  name: 'lost-own-etcd-member',
  title: 'The apiserver with the VIP lost the only etcd member that it uses',
  explanation:
    'Each apiserver uses only the etcd member on its own host. Without it, the apiserver can neither read nor write, although etcd still has its quorum. Clients wait until the VIP is on another host.',
  consequences: ['hanging-health-check', 'slow-health-check', 'vip-waits-for-lease'],
  setting: 'etcd-servers',
  explains: VIP_DEPENDENT_SUBJECTS,
  prove(record, result) {
    // Behind a proxy, clients do not depend on the apiserver of the host with the VIP.
    if (record.run.topology.cluster.balancer) return undefined;
    const [loss] = injectedFaults(record).flatMap((fault) => ownMemberLosses(record, result, fault));
    const remedy = loss && allEtcdServersRemedy(record, loss);
    if (!remedy) return undefined;
    const { fault, host, outage } = loss;
    const { startMs, endMs = startMs + outage.lowerMs } = outage;
    const moved = result.vip.moves.find(({ to, atMs }) => atMs > startMs && to !== undefined && to !== host);
    return {
      steps: [
        injectionStep(fault, 'etcd keeps its quorum'),
        { atMs: startMs, text: `the apiserver on ${host}, which has the VIP, fails` },
        ...apiRecoverySteps(outage.endMs),
      ],
      remedy,
      effectMs: endMs - startMs,
      untilMs: Math.min(moved?.atMs ?? Infinity, fault.healed?.atMs ?? Infinity),
    };
  },
};

interface OwnMemberLoss {
  readonly fault: InjectedFault;
  /** The VIP holder, which lost its etcd member. */
  readonly host: string;
  readonly outage: OutageResult;
}

function ownMemberLosses(
  record: ScenarioRecord,
  result: ScenarioResult,
  fault: InjectedFault,
): OwnMemberLoss[] {
  const { topology } = record.run;
  const { fromMs } = fault.injected;
  const damage = damageFromFaults(fault);
  const host = vipHoldersAt(record, fromMs).find(
    (holder) =>
      usesOnlyLocalEtcdMember(topology, holder) &&
      damage.runsProcess(holder, 'kube-apiserver') &&
      !damage.runsProcess(holder, 'etcd'),
  );
  const outage = outagesOverUserLimit(result).find(
    ({ startMs }) => startMs >= fromMs && startMs <= (fault.healed?.atMs ?? Infinity),
  );
  const isQuorumKept = recordedQuorum(record, faultsDuring(record, fault.injected)).state === 'kept';
  return host !== undefined && outage && isQuorumKept ? [{ fault, host, outage }] : [];
}

function allEtcdServersRemedy(record: ScenarioRecord, { fault, host }: OwnMemberLoss): string | undefined {
  const { topology } = record.run;
  const instances = vrrpInstancesAt(record, fault.injected.fromMs) ?? [];
  const waitMs = (some: Description): number => {
    const [api] = impact(
      { ...recordedCluster(record), design: some, vrrp: instances, holder: host },
      fault.effect ? [fault.effect] : [],
      ['api'],
    );
    return api?.works === true ? api.transitionMs : Infinity;
  };
  const [beforeMs, afterMs] = [waitMs(topology), waitMs(withAllEtcdServers(topology))];
  if (afterMs >= beforeMs) return undefined;
  const before = beforeMs === Infinity ? '' : ` instead of ${formatDuration(beforeMs)}`;
  return `List all etcd members in --etcd-servers of every apiserver (now only its own): clients then wait for up to ${formatDuration(afterMs)}${before}, and the VIP stays.${allEtcdServersDrawback(topology)}`;
}

/** Returns a copy of the cluster description in which every apiserver uses all etcd members. */
function withAllEtcdServers(topology: Description): Description {
  const namesOf = (role: 'master' | 'etcd'): string[] =>
    hostsWithRole(topology, role).map(({ name }) => name);
  const { cluster } = topology;
  const servers = Object.fromEntries(namesOf('master').map((name) => [name, namesOf('etcd')]));
  return { ...topology, cluster: { ...cluster, etcd: { ...cluster.etcd, servers } } };
}
