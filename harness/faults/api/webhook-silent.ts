// An admission webhook that must answer, and does not: the API then rejects every new pod, also those that would repair the cluster.
//
// Its server is a port of the target at which nothing listens and every packet is dropped, as behind a lost host. The API asks no webhook
// about webhook configurations (kubernetes.io, "Dynamic Admission Control"), so this one can always be deleted.
import { inUrl } from '../../domain/facts.ts';
import type { Evidence } from '../../record/events.ts';
import { type FaultCall, firstReason, onEachTarget } from '../fault.ts';
import { checkDropCounters, refusalOf } from '../network/network-evidence.ts';
import { addressOf } from '../network/network-hosts.ts';
import { clearDrops, layDrops, tryClearing } from '../network/network-rules.ts';
import { onHosts } from '../undo/on-host.ts';
import { independently } from '../undo/own-undo.ts';
import { createObject, deleteObject, kubectl, whyNoObjects } from './api-objects.ts';

/** "discard" (RFC 863). */
const PORT = 9;
/** The API waits this long for each answer. Its default is 10 s. */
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
    // The question about that pod was dropped.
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
    // Without side effects it is also asked about dry runs, which the evidence uses.
    sideEffects: 'None',
    admissionReviewVersions: ['v1'],
  };
}

/** A dry run, so that no pod remains if the API accepts it. */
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
