// Stacked etcd as a static pod: etcd starts late, because kubelet first deletes the mirror pod in the API.
//
// kubelet sends that request to the apiserver of its own host (kubeadm, --control-plane), which uses only the etcd member that has yet to
// start. Each request hangs until the apiserver times out, after 34 s.
import { usesOnlyLocalEtcdMember } from '../../../../domain/facts.ts';
import type { LogLine, ScenarioRecord } from '../../../../record/events.ts';
import { formatDuration } from '../../../../util/text.ts';
import { damageFromFaults } from '../../../../model/damage.ts';
import type { ScenarioResult } from '../../../result/result.ts';
import { type InjectedFault, injectedFaults } from '../../../timeline/scenario-view.ts';
import {
  API_DEPENDENT_SUBJECTS,
  type Cause,
  hasViolationDuring,
  injectionStep,
  logLineStep,
} from '../cause.ts';
import { allEtcdServersDrawback } from '../vip/kube-vip-lease.ts';

export const ownApiserverWithoutEtcd: Cause = {
  name: 'own-apiserver-without-etcd',
  title: 'etcd starts late, because kubelet waits for the apiserver that needs it',
  explanation:
    'Before kubelet starts a static pod again, it deletes the copy of that pod in the API. The apiserver on its host uses only the etcd member that is to be started, so kubelet waits until its requests time out.',
  setting: undefined,
  explains: [...API_DEPENDENT_SUBJECTS, 'steady state'],
  prove(record, result) {
    const [delay] = injectedFaults(record).flatMap((fault) => etcdStartDelaysAfter(record, result, fault));
    if (!delay) return undefined;
    const { fault, host, healedMs, line } = delay;
    const lateMs = line.atMs - healedMs;
    return {
      steps: [
        injectionStep(fault),
        { atMs: healedMs, text: `etcd may start again on ${host}` },
        logLineStep(line),
        { atMs: line.atMs, text: 'kubelet starts etcd' },
      ],
      remedy: `List all etcd members in --etcd-servers of every apiserver (now only its own): kubelet then reaches the API without the member on its host, and starts etcd at once instead of ${formatDuration(lateMs)} late.${allEtcdServersDrawback(record.run.topology)}`,
      effectMs: lateMs,
      sinceMs: healedMs,
    };
  },
};

interface EtcdStartDelay {
  readonly fault: InjectedFault;
  readonly host: string;
  readonly healedMs: number;
  /** The log line about kubelet's last request that timed out. */
  readonly line: LogLine;
}

const MIRROR_POD_TIMEOUT_PATTERN = /Failed deleting a mirror pod.*Timeout.*kube-system\/etcd-/;

function etcdStartDelaysAfter(
  record: ScenarioRecord,
  result: ScenarioResult,
  fault: InjectedFault,
): EtcdStartDelay[] {
  const damage = damageFromFaults(fault);
  const healedMs = fault.healed?.atMs ?? Infinity;
  const line = record.logs?.lines.findLast(
    ({ atMs, host, program, text }) =>
      atMs > healedMs &&
      program === 'kubelet' &&
      MIRROR_POD_TIMEOUT_PATTERN.test(text) &&
      !damage.runsProcess(host, 'etcd') &&
      usesOnlyLocalEtcdMember(record.run.topology, host),
  );
  if (!line || !hasViolationDuring(result, { fromMs: healedMs, toMs: line.atMs })) return [];
  return [{ fault, host: line.host, healedMs, line }];
}
