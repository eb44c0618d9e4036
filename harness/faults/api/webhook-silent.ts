// This fault adds a required admission webhook that never answers. The API then rejects every new pod, including pods that would repair the
// cluster.
//
// The webhook's URL points to a port of the target where all packets are dropped, as if the webhook's host were lost. The API never calls
// webhooks for webhook configurations (kubernetes.io, "Dynamic Admission Control"), so the undo can always delete the configuration.
import { bracketIfIpv6 } from '../../domain/facts.ts';
import type { Evidence } from '../../record/events.ts';
import { type FaultCall, firstUnavailableReason, checkEachTarget } from '../fault.ts';
import { checkDropCounters, whyNetworkFaultUnsupported } from '../network/network-evidence.ts';
import { hostAddress } from '../network/network-hosts.ts';
import {
  removeDropRulesScript,
  addDropRulesScript,
  testChainRemovalScript,
} from '../network/network-rules.ts';
import { defineHostFault } from '../undo/on-host.ts';
import { independentSteps } from '../undo/undo-script.ts';
import {
  createObjectScript,
  deleteObjectScript,
  kubectlWithTimeout,
  whyCannotManageObjects,
} from './api-objects.ts';

/** The port of the "discard" service (RFC 863). */
const WEBHOOK_PORT = 9;
/** How long the API waits for the webhook. The default of Kubernetes is 10 s. */
const WEBHOOK_TIMEOUT_S = 5;
const WEBHOOK_PORT_MATCH = `-p tcp --dport ${WEBHOOK_PORT}`;
const DRY_RUN_POD_PATH = '/api/v1/namespaces/default/pods?dryRun=All';

export const webhookSilent = defineHostFault({
  name: 'webhook-silent',
  summary: 'Adds a required admission webhook that never answers, so that the API rejects every new pod.',
  effect: () => ({ podsRefused: true }),
  unavailable: async (call) => {
    const reason = await firstUnavailableReason((_, target) =>
      whyCannotManageObjects(call, target, 'webhook'),
    )(call);
    const attempt = `iptables -t mangle -A INPUT ${WEBHOOK_PORT_MATCH} -j DROP`;
    return reason ?? whyNetworkFaultUnsupported(call, call.targets, { look: '', attempt });
  },
  scripts: (plan) =>
    plan.targets.map((host) => ({
      host,
      inject: `${addDropRulesScript(plan.id, [{ way: 'in', match: WEBHOOK_PORT_MATCH }])}
${createObjectScript(plan, host, { kind: 'webhook', webhooks: [silentWebhookConfig(hostAddress(plan.topology, host))] })}`,
      undo: independentSteps(deleteObjectScript(plan, host, 'webhook'), removeDropRulesScript(plan.id)),
      trial: testChainRemovalScript(plan.id),
    })),
  evidence: async (call) => [
    await checkNewPodRejected(call),
    // The drop counters are read second: they must include the API's call to the webhook for that pod.
    ...(await checkEachTarget((_, host) => checkDropCounters(call, host, ['in']))(call)),
  ],

  remains: checkEachTarget((call, host) => checkDropCounters(call, host, ['in'])),
});

function silentWebhookConfig(address: string): object {
  return {
    name: 'silent.holdfast.test',
    clientConfig: { url: `https://${bracketIfIpv6(address)}:${WEBHOOK_PORT}/` },
    rules: [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['pods'] }],
    failurePolicy: 'Fail',
    timeoutSeconds: WEBHOOK_TIMEOUT_S,
    // The evidence uses a dry run, and the API calls a webhook for dry runs only if the webhook declares no side effects.
    sideEffects: 'None',
    admissionReviewVersions: ['v1'],
  };
}

/** Creates the pod as a dry run, so that no pod is left behind if the API accepts the request. */
async function checkNewPodRejected({
  testbed,
  topology,
  targets: [target = ''],
  id,
}: FaultCall): Promise<Evidence> {
  const pod = {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: `holdfast-${id}` },
    spec: { containers: [{ name: 'none', image: 'none' }] },
  };
  const create = `${kubectlWithTimeout(topology, 4 * WEBHOOK_TIMEOUT_S)} create --raw '${DRY_RUN_POD_PATH}' -f -`;
  const script = `${create} 2>&1 <<'POD' || true\n${JSON.stringify(pod)}\nPOD`;
  const { stdout } = await testbed
    .host(target)
    .run(['sh', '-c', script], { timeoutMs: 5_000 * WEBHOOK_TIMEOUT_S });
  const [refusal] = /failed calling webhook[^\n]*/.exec(stdout) ?? [];
  return {
    witness: 'a new pod',
    holds: refusal !== undefined,
    detail: refusal ?? stdout.trim().slice(0, 200),
  };
}
