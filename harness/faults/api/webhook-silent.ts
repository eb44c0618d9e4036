// This fault adds a required admission webhook that never answers. The API then rejects every new pod, including pods that would repair the
// cluster.
//
// The webhook's URL points to a port of the target where all packets are dropped, as if the webhook's host were lost. The API never calls
// webhooks for webhook configurations (kubernetes.io, "Dynamic Admission Control"), so the undo can always delete the configuration.
import { inUrl } from '../../domain/facts.ts';
import type { Evidence } from '../../record/events.ts';
import { type FaultCall, firstReason, onEachTarget } from '../fault.ts';
import { checkDropCounters, refusalOf } from '../network/network-evidence.ts';
import { addressOf } from '../network/network-hosts.ts';
import { clearDrops, layDrops, tryClearing } from '../network/network-rules.ts';
import { onHosts } from '../undo/on-host.ts';
import { independently } from '../undo/own-undo.ts';
import { createObject, deleteObject, kubectl, whyNoObjects } from './api-objects.ts';

/** The port of the "discard" service (RFC 863). */
const PORT = 9;
/** How long the API waits for the webhook. The default of Kubernetes is 10 s. */
const ANSWER_S = 5;
const TO_SERVER = `-p tcp --dport ${PORT}`;
const NEW_POD = '/api/v1/namespaces/default/pods?dryRun=All';

export const webhookSilent = onHosts({
  name: 'webhook-silent',
  summary: 'Adds a required admission webhook that never answers, so that the API rejects every new pod.',
  effect: () => ({ podsRefused: true }),
  unavailable: async (call) => {
    const reason = await firstReason((_, target) => whyNoObjects(call, target, 'webhook'))(call);
    const attempt = `iptables -t mangle -A INPUT ${TO_SERVER} -j DROP`;
    return reason ?? refusalOf(call, call.targets, { look: '', attempt });
  },
  scripts: (plan) =>
    plan.targets.map((host) => ({
      host,
      inject: `${layDrops(plan.id, [{ way: 'in', match: TO_SERVER }])}
${createObject(plan, host, { kind: 'webhook', webhooks: [webhookAt(addressOf(plan.topology, host))] })}`,
      undo: independently(deleteObject(plan, host, 'webhook'), clearDrops(plan.id)),
      trial: tryClearing(plan.id),
    })),
  evidence: async (call) => [
    await checkNewPod(call),
    // The drop counters are read second: they must include the API's call to the webhook for that pod.
    ...(await onEachTarget((_, host) => checkDropCounters(call, host, ['in']))(call)),
  ],

  remains: onEachTarget((call, host) => checkDropCounters(call, host, ['in'])),
});

function webhookAt(address: string): object {
  return {
    name: 'silent.holdfast.test',
    clientConfig: { url: `https://${inUrl(address)}:${PORT}/` },
    rules: [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['pods'] }],
    failurePolicy: 'Fail',
    timeoutSeconds: ANSWER_S,
    // The evidence uses a dry run, and the API calls a webhook for dry runs only if the webhook declares no side effects.
    sideEffects: 'None',
    admissionReviewVersions: ['v1'],
  };
}

/** Creates the pod as a dry run, so that no pod is left behind if the API accepts the request. */
async function checkNewPod({ testbed, topology, targets: [target = ''], id }: FaultCall): Promise<Evidence> {
  const pod = {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: `holdfast-${id}` },
    spec: { containers: [{ name: 'none', image: 'none' }] },
  };
  const create = `${kubectl(topology, 4 * ANSWER_S)} create --raw '${NEW_POD}' -f -`;
  const script = `${create} 2>&1 <<'POD' || true\n${JSON.stringify(pod)}\nPOD`;
  const { stdout } = await testbed.host(target).run(['sh', '-c', script], { timeoutMs: 5_000 * ANSWER_S });
  const [refusal] = /failed calling webhook[^\n]*/.exec(stdout) ?? [];
  return {
    witness: 'a new pod',
    holds: refusal !== undefined,
    detail: refusal ?? stdout.trim().slice(0, 200),
  };
}
