// Predicts whether a new pod is admitted while the pods of webhooks are being replaced.
import { isUnread } from '../../domain/snapshot.ts';
import type { ClusterPods, PodSpec, PodWebhook } from '../../domain/workloads/pods.ts';
import { matchesSelector } from '../../domain/workloads/selectors.ts';

export interface PodFate {
  /** The time from the first taint until the pod's replacement is ready. Absent if the pod gets no replacement. */
  readonly readyMs?: number;
  readonly because?: string;
  /** If the result is uncertain, the reason why the opposite may happen. */
  readonly doubt?: string | undefined;
}

/**
 * Predicts whether the webhooks admit a pod. In the result, `readyMs` is when the pod is created. The wait for a webhook counts twice,
 * because a ReplicaSet doubles its back-off after each rejection.
 * @param displacedBackendsOf returns undefined if a pod of the webhook keeps running
 */
export function predictAdmission(
  webhooks: ClusterPods['webhooks'],
  { namespace, labels }: PodSpec,
  atMs: number,
  displacedBackendsOf: (webhook: PodWebhook) => readonly PodFate[] | undefined,
): PodFate {
  if (isUnread(webhooks)) return { doubt: 'the admission webhooks could not be read' };
  let fate: PodFate = { readyMs: atMs };
  for (const webhook of webhooks) {
    const { name, namespaces, selector, isConditional, backends } = webhook;
    if (namespaces?.includes(namespace) === false || !matchesSelector(selector, labels)) continue;
    const silent = displacedBackendsOf(webhook);
    if (!backends || (silent && (isConditional || !namespaces)))
      fate = { ...fate, doubt: `the webhook ${name} may reject it` };
    else if (silent) {
      const backMs = Math.min(...silent.map(({ readyMs = Infinity }) => readyMs));
      const doubt = silent.some((one) => one.doubt)
        ? `it needs the webhook ${name}, whose return is unknown`
        : fate.doubt;
      if (backMs === Infinity)
        return { because: `the webhook ${name} has no pod, so the API rejects its new pods`, doubt };
      fate = { readyMs: Math.max(fate.readyMs ?? 0, atMs + 2 * (backMs - atMs)), doubt };
    }
  }
  return fate;
}
