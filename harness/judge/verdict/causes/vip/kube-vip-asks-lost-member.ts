// kube-vip: a healthy holder gives up the VIP, because its apiserver also uses the etcd member of an unreachable host.
//
// The apiserver sends its requests to all members in turn, and detects an unreachable member only after 40 s. kube-vip waits for such a
// request until its renew deadline has passed. This happens even without an etcd election.
import { etcdHostsUsedBy } from '../../../../domain/facts.ts';
import { VIP_REMOVAL_MS } from '../../../../model/kube-vip-settings.ts';
import type { ScenarioRecord, VipAddressEvent } from '../../../../record/events.ts';
import { damageFromFaults } from '../../../../model/damage.ts';
import { ETCD_CLIENT_TIMEOUT_MS } from '../../../../model/timers.ts';
import {
  eventsOfType,
  type InjectedFault,
  injectedFaults,
  recordEndMs,
} from '../../../timeline/scenario-view.ts';
import {
  type Cause,
  hasViolationDuring,
  targetsHost,
  injectionStep,
  logLineStep,
  type ProofStep,
  VIP_DEPENDENT_SUBJECTS,
  vipReleases,
} from '../cause.ts';

export const kubeVipAsksLostMember: Cause = {
  name: 'kube-vip-asks-lost-member',
  title: 'A healthy host gives up the VIP, because its apiserver still uses a lost etcd member',
  explanation:
    'An apiserver sends its requests to all etcd members in --etcd-servers in turn, and notices a silent one only after 40 s. When the renewal of kube-vip’s lease goes there, the holder removes the VIP and restarts.',
  setting: 'manifest of kube-vip',
  explains: VIP_DEPENDENT_SUBJECTS,
  prove(record, result) {
    const addresses = eventsOfType(record.events, 'vip.address');
    const losses = vipReleases(record).flatMap((released) => {
      const taken = addresses.find(({ present, atMs }) => present && atMs > released.atMs);
      const span = { fromMs: released.atMs, toMs: taken?.atMs ?? recordEndMs(record) };
      return hasViolationDuring(result, span)
        ? lostMemberAtRelease(record, released).map((loss) => ({ ...loss, ...span }))
        : [];
    });
    if (losses.length === 0) return undefined;
    return {
      steps: losses.flatMap(({ fault, sign, host, fromMs }) => [
        injectionStep(fault, `the apiserver on ${host} still uses this etcd member`),
        sign,
        { atMs: fromMs, text: `${host} gives up the VIP, although no fault affects it` },
      ]),
      remedy:
        'List only the etcd member of its own host in --etcd-servers of each apiserver, as kubeadm does: renewals then never go to a lost host. In return, an apiserver fails with its own member.',
      effectMs: losses.reduce((sum, { fromMs, toMs }) => sum + toMs - fromMs, 0),
    };
  },
};

function lostMemberAtRelease(
  record: ScenarioRecord,
  released: VipAddressEvent,
): { readonly fault: InjectedFault; readonly host: string; readonly sign: ProofStep }[] {
  const { host, atMs } = released;
  const inForce = injectedFaults(record).filter(
    ({ injected, healed }) => injected.fromMs < atMs && atMs < (healed?.atMs ?? Infinity),
  );
  const members = etcdHostsUsedBy(record.run.topology, host) ?? [];
  const fault = inForce.find(
    (one) =>
      atMs - one.injected.fromMs < ETCD_CLIENT_TIMEOUT_MS &&
      members.filter((member) => member !== host && !damageFromFaults(one).linked(host, member)).length === 1,
  );
  const sign = fault && evidenceOfHungRenewal(record, fault, released);
  return sign && !inForce.some((one) => targetsHost(one, host)) ? [{ fault, host, sign }] : [];
}

/**
 * Returns kube-vip's log line about a renewal that timed out. kubelet deletes that log after a second restart; in that case, probe writes
 * that hung on the same apiserver are the evidence.
 */
function evidenceOfHungRenewal(
  { logs, events }: ScenarioRecord,
  { injected }: InjectedFault,
  { host, atMs }: VipAddressEvent,
): ProofStep | undefined {
  const lines = (logs?.lines ?? []).filter(
    (one) => one.host === host && one.program === 'kube-vip' && Math.abs(one.atMs - atMs) < VIP_REMOVAL_MS,
  );
  if (lines.length > 0 || !logs?.incomplete?.some((one) => one.host === host && one.log === 'kube-vip')) {
    const line = lines.find(({ text }) => /failed to renew lease.*deadline exceeded/i.test(text));
    return line && logLineStep(line);
  }
  const writes = eventsOfType(events, 'sample').filter(
    (one) =>
      one.append && one.answeredBy === host && one.atMs > injected.toMs && one.atMs + one.durationMs < atMs,
  );
  const hung = writes.filter(({ failure }) => failure === 'timeout');
  const [first] = hung;
  // Some writes must still succeed. If all writes hang, a single lost member is not the reason.
  return first && writes.some((one) => one.ok && one.atMs > first.atMs)
    ? {
        atMs: first.atMs,
        text: `${hung.length} of ${writes.length} writes through the apiserver on ${host} hang`,
      }
    : undefined;
}
