// Writes fail because an admission webhook does not answer.
//
// With failurePolicy: Fail, the default of admissionregistration.k8s.io/v1, the apiserver rejects a request when it cannot call the webhook
// (kubernetes.io, "Admission Webhook Good Practices"). Clients that give up earlier see only a timeout.
import type { ScenarioRecord } from '../../../record/events.ts';
import { formatDuration } from '../../../util/text.ts';
import { injectedFaults, probeSeriesOf } from '../../timeline/scenario-view.ts';
import {
  API_DEPENDENT_SUBJECTS,
  type Cause,
  hasViolationDuring,
  injectionStep,
  logLineStep,
  type CauseProof,
  outageSpan,
} from './cause.ts';

export const unreachableWebhook: Cause = {
  name: 'unreachable-webhook',
  title: 'Writes fail, because an admission webhook does not answer',
  explanation:
    'The apiserver calls the webhook before each write that matches its rules, and rejects the write if the webhook does not answer. This happens even if etcd and the apiservers are healthy.',
  setting: undefined,
  explains: [...API_DEPENDENT_SUBJECTS, 'survivor'],
  prove(record, result) {
    const calls = failedWebhookCalls(record);
    const writes = result.probes
      .filter(({ capability }) => capability === 'api-write')
      .map(({ name }) => name);
    const [failure] = result.outages
      .filter((outage) => writes.includes(outage.probe) && hasViolationDuring(result, outageSpan(outage)))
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
          .map((fault) => injectionStep(fault)),
        { atMs: startMs, text: 'writes fail' },
        call.step,
        { atMs: endMs, text: 'writes succeed again' },
      ].toSorted((one, other) => one.atMs - other.atMs),
      remedy: `Run at least two replicas of the webhook ${call.webhook} on different hosts: the loss of one then does not stop writes, which failed for ${formatDuration(effectMs)}.`,
      effectMs,
      // A request that times out does not name the webhook, so the webhook may be unreachable until the healing.
      untilMs: Math.max(
        ...injectedFaults(record).map(({ healed }) => healed?.atMs ?? Infinity),
        calls.reduce((lastMs, { step }) => Math.max(lastMs, step.atMs), -Infinity),
      ),
    };
  },
};

interface FailedWebhookCall {
  readonly webhook: string;
  readonly step: CauseProof['steps'][number];
}

const FAILED_WEBHOOK_CALL_PATTERN =
  /failed calling (?:admission )?webhook(?:, failing closed | \\?")([\w.-]+)/i;

/** Returns the failed webhook calls that an apiserver logged or reported to a client. */
function failedWebhookCalls(record: ScenarioRecord): FailedWebhookCall[] {
  const lines = record.logs?.lines.filter(({ program }) => program === 'kube-apiserver') ?? [];
  const writes = probeSeriesOf(record).filter(({ definition }) => definition.capability === 'api-write');
  const steps = [
    ...lines.map(logLineStep),
    ...writes.flatMap(({ samples }) =>
      samples.flatMap(({ atMs, detail }) => (detail === undefined ? [] : [{ atMs, text: detail }])),
    ),
  ];
  return steps.flatMap((step) => {
    const webhook = FAILED_WEBHOOK_CALL_PATTERN.exec(step.text)?.[1];
    return webhook === undefined ? [] : [{ webhook, step }];
  });
}
