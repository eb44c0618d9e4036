// Waits until the access pods have opened their nodes, and explains why a pod has failed.
import type { V1Pod } from '@kubernetes/client-node';
import { type PodAccessPlan, COMMAND_POD, ACCESS_NAMESPACE } from '../../hosts/pod-access/manifest.ts';
import { listPods } from '../../kube/calls.ts';
import type { KubeClient } from '../../kube/client.ts';
import { PERMANENT_WAITING_REASONS } from '../../measure/in-pods/probe-pods.ts';
import { EnvironmentError } from '../../util/errors.ts';
import { type PollResult, waitFor } from '../../util/wait.ts';

const ACCESS_PODS_API_PATH = `/api/v1/namespaces/${ACCESS_NAMESPACE}/pods`;
/** The timeout is long because the nodes may have to pull the image first. */
const POD_START_TIMEOUT_MS = 120_000;
const SSH_HOST_KEY_PATTERN = /^ssh-\S+ \S+/m;

interface AccessPodStatus {
  /** The node's SSH host key, as "<type> <base64>". It is empty for the pod in which holdfast runs. */
  readonly key?: string;
  /** The reason why the pod has not reported a host key. */
  readonly text?: string;
  readonly isFinal: boolean;
}

/**
 * @returns the SSH host key of each node
 * @throws EnvironmentError with the reason for each node whose pod failed
 */
export async function waitForAccessPods(
  client: KubeClient,
  { opened, staying, fromNode }: PodAccessPlan,
  signal: AbortSignal,
): Promise<ReadonlyMap<string, string>> {
  const wanted = [...opened, ...staying, ...(fromNode === undefined ? [] : [COMMAND_POD])];
  const outcomes = new Map<string, AccessPodStatus>();
  const pollPods = async (): Promise<PollResult<true>> => {
    for (const pod of await listPods(client, { namespace: ACCESS_NAMESPACE })) {
      const name = pod.metadata?.ownerReferences ? (pod.spec?.nodeName ?? '') : (pod.metadata?.name ?? '');
      if (!outcomes.get(name)?.isFinal) outcomes.set(name, await readAccessPodStatus(client, pod));
    }
    const isDone = wanted.every((name) => outcomes.get(name)?.isFinal);
    return isDone ? { done: true } : { missing: 'some pods are not ready' };
  };
  const limit = { timeoutMs: POD_START_TIMEOUT_MS, intervalMs: 500, signal };
  await waitFor('the pods', limit, pollPods).catch(() => signal.throwIfAborted());
  const problems = wanted.flatMap((name) => {
    const { key, text = 'no pod was started' } = outcomes.get(name) ?? {};
    return key === undefined ? [`${name}: ${text}`] : [];
  });
  if (problems.length === 0) return new Map(wanted.map((name) => [name, outcomes.get(name)?.key ?? '']));
  const image = wanted.length > opened.length ? 'the image of holdfast' : 'an image with nsenter';
  throw new EnvironmentError(`no access through pods to ${problems.length} nodes:\n${problems.join('\n')}`, {
    hint: `choose ${image} that the nodes can pull (--pod-image), or list only the other nodes in an inventory`,
  });
}

async function readAccessPodStatus(
  client: KubeClient,
  { metadata, status }: V1Pod,
): Promise<AccessPodStatus> {
  const { state, lastState } = status?.containerStatuses?.[0] ?? {};
  if (state?.running && metadata?.name === COMMAND_POD) return { isFinal: true, key: '' };
  if (state?.running && metadata?.ownerReferences) {
    const { body } = await client.request('GET', `${ACCESS_PODS_API_PATH}/${metadata.name ?? ''}/log`);
    const key = SSH_HOST_KEY_PATTERN.exec(body)?.[0];
    return key === undefined
      ? { isFinal: false, text: `its log: ${body.slice(0, 300)}` }
      : { isFinal: true, key };
  }
  const [terminated, waiting] = [state?.terminated ?? lastState?.terminated, state?.waiting];
  const output = terminated?.message?.trim() ?? '';
  const key = SSH_HOST_KEY_PATTERN.exec(output)?.[0];
  if (terminated?.exitCode === 0 && key !== undefined) return { isFinal: true, key };
  const reasons = [
    output || terminated?.reason || waiting?.reason || status?.reason || status?.phase,
    terminated?.message ? undefined : (waiting?.message ?? status?.message),
  ];
  const isFinal =
    terminated !== undefined || status?.phase === 'Failed' || PERMANENT_WAITING_REASONS.has(waiting?.reason);
  return { isFinal, text: reasons.filter(Boolean).join(': ') };
}
