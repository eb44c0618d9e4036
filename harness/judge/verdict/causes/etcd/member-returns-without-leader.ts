// An etcd member that was cut off disturbs the apiservers of other hosts when it returns.
//
// The apiservers reconnect to the member within a second. Its etcd peers may need several more seconds, and the member holds all requests
// until it hears from the leader.
import { etcdHostsUsedBy } from '../../../../domain/facts.ts';
import type { ScenarioRecord } from '../../../../record/events.ts';
import { healingSpan } from '../../../promise/recovery-deadline.ts';
import {
  eventsOfType,
  type InjectedFault,
  injectedFaults,
  probeSeriesOf,
} from '../../../timeline/scenario-view.ts';
import {
  type Cause,
  violationSpans,
  targetsHost,
  type CauseProof,
  VIP_DEPENDENT_SUBJECTS,
  vipReleases,
} from '../cause.ts';

export const memberReturnsWithoutLeader: Cause = {
  name: 'member-returns-without-leader',
  title: 'Apiservers use an etcd member that is back, but has no leader yet',
  explanation:
    'An apiserver sends its requests to all etcd members in --etcd-servers in turn. After a partition, the apiserver can reach the returning member before the member has found its leader. Requests to that member hang, including lease renewals.',
  setting: undefined,
  explains: VIP_DEPENDENT_SUBJECTS,
  prove(record, result) {
    const failuresMs = violationSpans(result).map(({ fromMs }) => fromMs);
    return injectedFaults(record)
      .map((fault) => proveLeaderlessReturn(record, fault, failuresMs))
      .find((proof) => proof !== undefined);
  },
};

/** @param failuresMs the start times of the violations */
function proveLeaderlessReturn(
  record: ScenarioRecord,
  fault: InjectedFault,
  failuresMs: readonly number[],
): CauseProof | undefined {
  const leaderless = leaderlessTimeAfterHealing(record, fault);
  if (!leaderless) return undefined;
  const { member, fromMs, toMs } = leaderless;
  const isMeanwhile = (atMs: number): boolean => atMs >= fromMs && atMs <= toMs;
  const usesMember = (host: string): boolean =>
    !targetsHost(fault, host) && etcdHostsUsedBy(record.run.topology, host)?.includes(member) === true;
  // These probes reach each apiserver directly, so the VIP cannot explain their failures.
  const hanging = probeSeriesOf(record).flatMap(({ definition: { capability, host }, samples }) => {
    if (capability !== 'apiserver' || host === undefined || !usesMember(host)) return [];
    const failed = samples.find(({ ok, atMs }) => !ok && isMeanwhile(atMs));
    return failed
      ? { atMs: failed.atMs, text: `the apiserver on ${host}, which uses it, fails a health check` }
      : [];
  });
  if (hanging.length === 0 || !failuresMs.some(isMeanwhile)) return undefined;
  const releases = vipReleases(record)
    .filter(({ host, atMs }) => usesMember(host) && isMeanwhile(atMs))
    .map(({ host, atMs }) => ({ atMs, text: `${host} gives up the VIP` }));
  return {
    steps: [
      {
        atMs: fromMs,
        text: `${fault.prepared.kind} ends: etcd on ${member} is reachable, but has no leader`,
      },
      ...[...hanging, ...releases].toSorted((one, other) => one.atMs - other.atMs),
      { atMs: toMs, text: `etcd on ${member} knows the leader` },
    ],
    remedy:
      'If every apiserver has one, list only the etcd member of its own host in --etcd-servers, as kubeadm does. In return, an apiserver fails with its own member.',
    effectMs: toMs - fromMs,
  };
}

/**
 * Returns the time from the healing until the member that was cut off has a leader again. Returns undefined unless the other members had
 * that leader all the time.
 */
function leaderlessTimeAfterHealing(
  { events }: ScenarioRecord,
  fault: InjectedFault,
): { readonly member: string; readonly fromMs: number; readonly toMs: number } | undefined {
  if (!fault.healed || !fault.effect?.cuts) return undefined;
  const { fromMs } = healingSpan(fault);
  const reports = eventsOfType(events, 'etcd.member');
  const since = reports.filter(({ atMs }) => atMs >= fromMs);
  const back = since.find(({ host }) => targetsHost(fault, host));
  if (!back || back.leaderId !== undefined) return undefined;
  const led = since.find(({ host, leaderId }) => host === back.host && leaderId !== undefined);
  if (!led) return undefined;
  // The journal records a member only when its state changes, so an old report is still valid.
  const other = reports.findLast(({ host, atMs }) => host !== back.host && atMs <= led.atMs);
  const wasLed = other !== undefined && other.atMs < fromMs && other.leaderId === led.leaderId;
  return wasLed ? { member: back.host, fromMs, toMs: led.atMs } : undefined;
}
