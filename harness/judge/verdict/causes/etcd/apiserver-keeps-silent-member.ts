// The host of an etcd member goes silent, and apiservers on healthy hosts keep sending requests to it
// (kubernetes/kubernetes#128812; test/fixtures/runs/cases/apiserver-keeps-silent-member.jsonl.gz).
import { type Description, hostsWithRole } from '../../../../domain/description.ts';
import { controlPlaneUnderEffects } from '../../../../model/impact.ts';
import { silentMembersInUse } from '../../../../model/silence.ts';
import { ETCD_CLIENT_TIMEOUT_MS, MAX_ETCD_CHECK_DELAY_MS } from '../../../../model/timers.ts';
import { CAPABILITIES_THROUGH_VIP } from '../../../../record/capabilities.ts';
import type { ProbeDefinition, ScenarioRecord } from '../../../../record/events.ts';
import { recordedCluster } from '../../../promise/expectations/recorded-cluster.ts';
import { type InjectedFault, injectedFaults, probeSeriesOf } from '../../../timeline/scenario-view.ts';
import {
  API_DEPENDENT_SUBJECTS,
  type Cause,
  type CauseProof,
  failedSampleShare,
  faultsDuring,
  injectionStep,
  targetsHost,
} from '../cause.ts';

export const apiserverKeepsSilentMember: Cause = {
  name: 'apiserver-keeps-silent-member',
  title: 'Healthy apiservers keep sending requests to a silent etcd member',
  explanation:
    'An apiserver spreads its requests over all members in --etcd-servers. A host without power or network closes no connection, so its share of the requests hangs. Each connection is given up 10 s after its first unanswered request, and after 40 s at the latest.',
  setting: undefined,
  explains: API_DEPENDENT_SUBJECTS,
  isReportedWithinLimits: true,
  prove(record) {
    return injectedFaults(record)
      .flatMap((fault) => proveForFault(record, fault) ?? [])
      .toSorted((one, other) => other.effectMs - one.effectMs)[0];
  },
};

function proveForFault(record: ScenarioRecord, fault: InjectedFault): CauseProof | undefined {
  const effects = faultsDuring(record, fault.injected).flatMap(({ effect }) => effect ?? []);
  const plane = controlPlaneUnderEffects(recordedCluster(record), effects);
  const use = silentMembersInUse(plane);
  if (!use?.members.some((member) => targetsHost(fault, member))) return undefined;
  const { fromMs, toMs } = fault.injected;
  const untilMs = Math.min(toMs + ETCD_CLIENT_TIMEOUT_MS, fault.healingMs ?? Infinity);
  const failuresOf = (
    isWanted: (probe: ProbeDefinition) => boolean,
  ): { atMs: number; host?: string | undefined }[] =>
    probeSeriesOf(record)
      .filter(({ definition }) => isWanted(definition))
      .flatMap(({ definition: { host }, samples }) =>
        samples.flatMap(({ ok, atMs }) => (!ok && atMs >= fromMs && atMs < untilMs ? { atMs, host } : [])),
      )
      .toSorted((one, other) => one.atMs - other.atMs);
  // During an election every request waits, so only a failure beside healthy members proves this mechanism.
  const hasLeader = (atMs: number): boolean =>
    plane.quorum.serving.every((host) => {
      const time = { fromMs: atMs - MAX_ETCD_CHECK_DELAY_MS, toMs: atMs + MAX_ETCD_CHECK_DELAY_MS };
      return failedSampleShare(record, { capability: 'etcd', host }, time) === 0;
    });
  const direct = failuresOf(
    ({ capability, host = '' }) => capability === 'apiserver' && use.apiservers.includes(host),
  ).find(({ atMs }) => hasLeader(atMs));
  const last = failuresOf(({ capability }) => CAPABILITIES_THROUGH_VIP.has(capability)).at(-1);
  if (!direct || !last) return undefined;
  return {
    steps: [
      injectionStep(fault, 'etcd keeps its quorum'),
      {
        atMs: direct.atMs,
        text: `the apiserver on ${direct.host} fails, although the other etcd members answer`,
      },
      { atMs: last.atMs, text: 'the last request of a client fails' },
    ].toSorted((one, other) => one.atMs - other.atMs),
    remedy: remedyFor(record.run.topology),
    effectMs: last.atMs - fromMs,
    untilMs,
  };
}

/** kube-apiserver has no flag for the timers of its etcd client. */
function remedyFor(topology: Description): string {
  return hostsWithRole(topology, 'master').every(({ roles }) => roles.includes('etcd'))
    ? 'List only the etcd member of its own host in --etcd-servers of every apiserver, as kubeadm does. In return, an apiserver fails with its member.'
    : 'Point --etcd-servers at a load balancer on each control-plane node that closes its connections to a failed member (HAProxy: on-marked-down shutdown-sessions).';
}
