// Writes fail because an admission webhook does not answer.
//
// With failurePolicy: Fail, the default of admissionregistration.k8s.io/v1, the apiserver rejects a request when it cannot call the webhook
// (kubernetes.io, "Admission Webhook Good Practices"). Clients that give up earlier see only a timeout.
import type { ScenarioRecord } from '../../record/events.ts';
import { formatDuration } from '../../util/text.ts';
import { injectedFaults, seriesOf } from '../scenario-view.ts';
import { API_USERS, type Cause, hasFailedDuring, injection, logged, type Proof, spanOf } from './cause.ts';

export const unreachableWebhook: Cause = {
  name: 'unreachable-webhook',
  title: 'Writes fail, because an admission webhook does not answer',
  explanation:
    'The apiserver calls the webhook before each write that matches its rules, and rejects the write if the webhook does not answer. This happens even if etcd and the apiservers are healthy.',
  explains: [...API_USERS, 'survivor'],
  prove(record, result) {
    const calls = failedCalls(record);
    const writes = result.probes
      .filter(({ capability }) => capability === 'api-write')
      .map(({ name }) => name);
    const [failure] = result.outages
      .filter((outage) => writes.includes(outage.probe) && hasFailedDuring(result, spanOf(outage)))
      .flatMap((outage) => {
        const { startMs, endMs = Infinity } = outage;
        const call = calls.find(({ step }) => step.atMs >= startMs && step.atMs <= endMs);
        return call ? [{ outage, call }] : [];
      });
    if (!failure) return undefined;
    const { call, outage } = failure;
    const { startMs, endMs = startMs + outage.lowerMs } = outage;
    const effectMs = endMs - call.step.atMs;
    return {
      steps: [
        ...injectedFaults(record)
          .filter(({ injected }) => injected.fromMs < endMs)
          .map((fault) => injection(fault)),
        { atMs: startMs, text: 'writes fail' },
        call.step,
        { atMs: endMs, text: 'writes succeed again' },
      ].toSorted((one, other) => one.atMs - other.atMs),
      remedy: `Run at least two replicas of the webhook ${call.webhook} on different hosts: the loss of one then does not stop writes, which failed for ${formatDuration(effectMs)}.`,
      effectMs,
    };
  },
};

interface FailedCall {
  readonly webhook: string;
  readonly step: Proof['steps'][number];
}

const FAILED_CALL = /failed calling (?:admission )?webhook(?:, failing closed | \\?")([\w.-]+)/i;

/** Returns the failed webhook calls that an apiserver logged or reported to a client. */
function failedCalls(record: ScenarioRecord): FailedCall[] {
  const lines = record.logs?.lines.filter(({ program }) => program === 'kube-apiserver') ?? [];
  const writes = seriesOf(record).filter(({ definition }) => definition.capability === 'api-write');
  const steps = [
    ...lines.map(logged),
    ...writes.flatMap(({ samples }) =>
      samples.flatMap(({ atMs, detail }) => (detail === undefined ? [] : [{ atMs, text: detail }])),
    ),
  ];
  return steps.flatMap((step) => {
    const webhook = FAILED_CALL.exec(step.text)?.[1];
    return webhook === undefined ? [] : [{ webhook, step }];
  });
}
