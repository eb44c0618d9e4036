// keepalived: the health check succeeds although the apiserver only returns errors.
//
// Without -f, curl exits with 0 for every HTTP status (curl(1), --fail). The check script in kubeadm's high-availability guide lacked that
// flag until 2023.
import { effectivePriority } from '../../../../domain/vrrp.ts';
import { clusterFactsOfDescription } from '../../../../lint/cluster-facts.ts';
import { lintScriptRequests, withRequestPrerequisites } from '../../../../lint/keepalived/requests.ts';
import type { ScenarioRecord } from '../../../../record/events.ts';
import { formatDuration } from '../../../../util/text.ts';
import type { OutageResult } from '../../../result/result.ts';
import { eventsOfType, injectedFaults, vrrpInstancesAt } from '../../../timeline/scenario-view.ts';
import {
  servedUntilMs,
  type Cause,
  apiClientOutages,
  apiClientSamples,
  outagesOverUserLimit,
  hasViolationDuring,
  targetsHost,
  injectionStep,
  type CauseProof,
  outageSpan,
  VIP_DEPENDENT_SUBJECTS,
} from '../cause.ts';

export const blindHealthCheck: Cause = {
  name: 'blind-health-check',
  title: 'The health check accepts errors as answers',
  explanation:
    'The check of keepalived succeeds whenever the apiserver answers, even with an error. A host whose apiserver cannot serve requests therefore keeps the VIP, or takes it.',
  setting: 'check of keepalived',
  explains: VIP_DEPENDENT_SUBJECTS,
  prove(record, result) {
    const forbidden = outagesOverUserLimit(result);
    const [proof] = apiClientOutages(result)
      .filter((outage) => hasViolationDuring(result, outageSpan(outage)) || forbidden.includes(outage))
      .flatMap((outage) => proveBlindCheck(record, outage))
      .toSorted((one, other) => other.effectMs - one.effectMs);
    return proof;
  },
};

function proveBlindCheck(record: ScenarioRecord, { startMs, endMs = Infinity }: OutageResult): CauseProof[] {
  const errors = apiClientSamples(record).filter(
    ({ atMs, failure }) => atMs >= startMs && atMs < endMs && failure === 'status',
  );
  const [first] = errors;
  const host = first?.answeredBy;
  const last = errors.findLast(({ answeredBy }) => answeredBy === host);
  if (!first || !last) return [];
  const instance = vrrpInstancesAt(record, first.atMs)?.find((one) => one.host === host);
  const script = instance?.trackScripts.find((one) =>
    lintScriptRequests(one, {}).some(({ id }) => id === 'check-ignores-errors'),
  );
  if (!instance || !script) return [];
  const fault = injectedFaults(record).findLast(({ injected }) => injected.fromMs <= first.atMs);
  // A fault on the host may have broken its apiserver before the first client reached that host.
  const sinceMs = fault && targetsHost(fault, instance.host) ? fault.injected.toMs : first.atMs;
  const noticedMs = 1000 * (script.intervalS * script.fall + script.timeoutS);
  const advert = eventsOfType(record.events, 'vrrp.advert').findLast(
    (one) => one.host === instance.host && one.atMs > sinceMs + noticedMs && one.atMs <= last.atMs,
  );
  if (!advert || advert.priority < effectivePriority(instance)) return [];
  const effectMs = last.atMs - first.atMs;
  return [
    {
      steps: [
        ...(fault ? [injectionStep(fault)] : []),
        {
          atMs: first.atMs,
          text: `${instance.host} has the VIP, and its apiserver returns errors: ${first.detail ?? first.status}`,
        },
        {
          atMs: advert.atMs,
          text: `its health check still succeeds: it keeps its priority of ${advert.priority}`,
        },
        { atMs: last.atMs, text: `the last error from ${instance.host}` },
      ],
      remedy: `${withRequestPrerequisites(`Add -f to curl in ${script.name} on every host`, script, clusterFactsOfDescription(record.run.topology))}: the check then fails within ${formatDuration(noticedMs)}, and a host whose apiserver works gets the VIP. Clients got errors for ${formatDuration(effectMs)}.`,
      effectMs,
      untilMs: servedUntilMs(record, instance.host, first.atMs),
    },
  ];
}
