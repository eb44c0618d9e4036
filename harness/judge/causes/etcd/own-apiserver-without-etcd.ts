// Stacked etcd as a static pod: etcd starts late, because kubelet first deletes the mirror pod in the API.
//
// kubelet sends that request to the apiserver of its own host (kubeadm, --control-plane), which uses only the etcd member that has yet to
// start. Each request hangs until the apiserver times out, after 34 s.
import { asksOwnMemberOnly } from '../../../domain/facts.ts';
import type { LogLine, ScenarioRecord } from '../../../record/events.ts';
import { formatDuration } from '../../../util/text.ts';
import { damageBy } from '../../../model/damage.ts';
import type { ScenarioResult } from '../../result.ts';
import { type InjectedFault, injectedFaults } from '../../scenario-view.ts';
import { API_USERS, type Cause, hasFailedDuring, injection, logged } from '../cause.ts';
import { priceOfAllMembers } from '../vip/kube-vip-lease.ts';

export const ownApiserverWithoutEtcd: Cause = {
  name: 'own-apiserver-without-etcd',
  title: 'etcd starts late, because kubelet waits for the apiserver that needs it',
  explanation:
    'Before kubelet starts a static pod again, it deletes the copy of that pod in the API. The apiserver on its host uses only the etcd member that is to be started, so kubelet waits until its requests time out.',
  explains: [...API_USERS, 'steady state'],
  prove(record, result) {
    const [delay] = injectedFaults(record).flatMap((fault) => delayAfter(record, result, fault));
    if (!delay) return undefined;
    const { fault, host, healedMs, line } = delay;
    const lateMs = line.atMs - healedMs;
    return {
      steps: [
        injection(fault),
        { atMs: healedMs, text: `etcd may start again on ${host}` },
        logged(line),
        { atMs: line.atMs, text: 'kubelet starts etcd' },
      ],
      remedy: `List all etcd members in --etcd-servers of every apiserver (now only its own): kubelet then reaches the API without the member on its host, and starts etcd at once instead of ${formatDuration(lateMs)} late.${priceOfAllMembers(record.run.topology)}`,
      effectMs: lateMs,
      sinceMs: healedMs,
    };
  },
};

interface Delay {
  readonly fault: InjectedFault;
  readonly host: string;
  readonly healedMs: number;
  /** The log line about kubelet's last request that timed out. */
  readonly line: LogLine;
}

const TIMED_OUT = /Failed deleting a mirror pod.*Timeout.*kube-system\/etcd-/;

function delayAfter(record: ScenarioRecord, result: ScenarioResult, fault: InjectedFault): Delay[] {
  const damage = damageBy(fault);
  const healedMs = fault.healed?.atMs ?? Infinity;
  const line = record.logs?.lines.findLast(
    ({ atMs, host, program, text }) =>
      atMs > healedMs &&
      program === 'kubelet' &&
      TIMED_OUT.test(text) &&
      !damage.runsProcess(host, 'etcd') &&
      asksOwnMemberOnly(record.run.topology, host),
  );
  if (!line || !hasFailedDuring(result, { fromMs: healedMs, toMs: line.atMs })) return [];
  return [{ fault, host: line.host, healedMs, line }];
}
