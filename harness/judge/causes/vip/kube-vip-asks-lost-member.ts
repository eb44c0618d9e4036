// kube-vip: a healthy holder gives up the VIP, because its apiserver also uses the etcd member on a host that has fallen silent.
//
// The apiserver sends its requests to all members in turn, and notices a silent one only after 40 s. kube-vip waits for such a request
// until its renew deadline has passed. No election is needed for this.
import { etcdMembersOf } from '../../../model/facts.ts';
import type { LogLine, ScenarioRecord, VipAddress } from '../../../record/events.ts';
import { damageBy } from '../../expectations/damage.ts';
import { ETCD_CLIENT_GIVES_UP_MS } from '../../expectations/timers.ts';
import { eventsOfType, type InjectedFault, injectedFaults, recordEndMs } from '../../scenario-view.ts';
import { type Cause, hasFailedDuring, hits, injection, logged, vipReleases } from '../cause.ts';
import { RELEASE_MS } from './kube-vip-settings.ts';

export const kubeVipAsksLostMember: Cause = {
  name: 'kube-vip-asks-lost-member',
  title: 'A healthy host gives up the VIP, because its apiserver still uses a lost etcd member',
  explanation:
    'An apiserver sends its requests to all etcd members in --etcd-servers in turn, and notices a silent one only after 40 s. When the renewal of kube-vip’s lease goes there, the holder removes the VIP and restarts.',
  prove(record, result) {
    const addresses = eventsOfType(record.events, 'vip.address');
    const losses = vipReleases(record).flatMap((released) => {
      const taken = addresses.find(({ present, atMs }) => present && atMs > released.atMs);
      const span = { fromMs: released.atMs, toMs: taken?.atMs ?? recordEndMs(record) };
      return hasFailedDuring(result, span)
        ? lossAt(record, released).map((loss) => ({ ...loss, ...span }))
        : [];
    });
    if (losses.length === 0) return undefined;
    return {
      steps: losses.flatMap(({ fault, line, fromMs }) => [
        injection(fault, `the apiserver on ${line.host} still uses this etcd member`),
        logged(line),
        { atMs: fromMs, text: `${line.host} gives up the VIP, although no fault affects it` },
      ]),
      remedy:
        'List only the etcd member of its own host in --etcd-servers of each apiserver, as kubeadm does: renewals then never go to a lost host. In return, an apiserver fails with its own member.',
      effectMs: losses.reduce((sum, { fromMs, toMs }) => sum + toMs - fromMs, 0),
    };
  },
};

function lossAt(
  record: ScenarioRecord,
  { host, atMs }: VipAddress,
): { readonly fault: InjectedFault; readonly line: LogLine }[] {
  const line = record.logs?.lines.find(
    (one) =>
      one.host === host &&
      one.program === 'kube-vip' &&
      Math.abs(one.atMs - atMs) < RELEASE_MS &&
      /failed to renew lease.*deadline exceeded/i.test(one.text),
  );
  const inForce = injectedFaults(record).filter(
    ({ injected, healed }) => injected.fromMs < atMs && atMs < (healed?.atMs ?? Infinity),
  );
  const members = etcdMembersOf(record.run.topology, host) ?? [];
  const fault = inForce.find(
    (one) =>
      atMs - one.injected.fromMs < ETCD_CLIENT_GIVES_UP_MS &&
      members.filter((member) => member !== host && !damageBy(one).linked(host, member)).length === 1,
  );
  return line && fault && !inForce.some((one) => hits(one, host)) ? [{ fault, line }] : [];
}
