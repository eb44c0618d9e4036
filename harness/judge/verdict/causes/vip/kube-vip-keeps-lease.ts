// kube-vip as a DaemonSet: the VIP stays on a host whose apiserver has failed.
//
// Without a kubeconfig, kube-vip reaches the API through the Service "kubernetes" (kube-vip, pkg/manager), so it can renew its lease
// through any apiserver. In ARP mode, kube-vip has no other check of the local apiserver.
import { usesOnlyLocalEtcdMember } from '../../../../domain/facts.ts';
import { damageFromFaults } from '../../../../model/damage.ts';
import { describeLocalApiserverSettings, maxVipReleaseTimeMs } from '../../../../model/kube-vip-settings.ts';
import type { ScenarioRecord } from '../../../../record/events.ts';
import { formatDuration } from '../../../../util/text.ts';
import type { ScenarioResult } from '../../../result/result.ts';
import { type InjectedFault, injectedFaults, recordEndMs } from '../../../timeline/scenario-view.ts';
import { spanLengthMs, type Span } from '../../../timeline/span.ts';
import { certainVipTimelineOf } from '../../../timeline/vip-view.ts';
import {
  servedUntilMs,
  type Cause,
  apiClientOutages,
  injectionStep,
  VIP_DEPENDENT_SUBJECTS,
} from '../cause.ts';

export const kubeVipKeepsLease: Cause = {
  name: 'kube-vip-keeps-lease',
  title: 'The VIP stays with a failed apiserver, because kube-vip renews its lease through another one',
  explanation:
    'As a DaemonSet, kube-vip reaches the API through the Service "kubernetes", which leads to any apiserver. It does not notice that the one on its own host has failed.',
  setting: 'manifest of kube-vip',
  explains: VIP_DEPENDENT_SUBJECTS,
  prove(record, result) {
    const { topology } = record.run;
    const lease = topology.cluster.vip.lease;
    if (!lease?.isThroughService) return undefined;
    const [kept] = injectedFaults(record)
      .flatMap((fault) => periodsOnFailedHost(record, result, fault))
      .filter((one) => spanLengthMs(one) > maxVipReleaseTimeMs(lease));
    if (!kept) return undefined;
    const { fault, holder, fromMs, toMs } = kept;
    return {
      steps: [
        injectionStep(fault, `the apiserver on ${holder} fails`),
        { atMs: fromMs, text: `${holder} has the VIP, and clients have no API` },
        { atMs: toMs, text: `${holder} has kept the VIP for ${formatDuration(spanLengthMs(kept))}` },
      ],
      remedy: `Set ${describeLocalApiserverSettings(topology.cluster.apiPort)} in the DaemonSet: kube-vip then loses its lease together with its apiserver.`,
      effectMs: spanLengthMs(kept),
      untilMs: servedUntilMs(record, holder, fromMs),
    };
  },
};

interface VipOnFailedHost extends Span {
  readonly fault: InjectedFault;
  readonly holder: string;
}

/** Returns the API outages during which the VIP was on a host whose apiserver this fault had disabled. */
function periodsOnFailedHost(
  record: ScenarioRecord,
  result: ScenarioResult,
  fault: InjectedFault,
): readonly VipOnFailedHost[] {
  const damage = damageFromFaults(fault);
  const hasFailed = (host: string): boolean =>
    !damage.runsProcess(host, 'kube-apiserver') ||
    (!damage.runsProcess(host, 'etcd') && usesOnlyLocalEtcdMember(record.run.topology, host));
  const { stretches } = certainVipTimelineOf(record);
  return stretches.flatMap(({ fromMs: sinceMs, holders: [holder, ...others] }, index) => {
    if (holder === undefined || others.length > 0) return [];
    if (!hasFailed(holder) || !damage.runsProcess(holder, 'kube-vip')) return [];
    const untilMs = stretches[index + 1]?.fromMs ?? recordEndMs(record);
    return apiClientOutages(result).map(({ startMs, endMs = Infinity }) => ({
      ...{ fault, holder, toMs: Math.min(untilMs, endMs) },
      fromMs: Math.max(sinceMs, startMs, fault.injected.fromMs),
    }));
  });
}
