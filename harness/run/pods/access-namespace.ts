// Creates the namespace of an access through pods, and the objects in it.
import type { V1Namespace } from '@kubernetes/client-node';
import { type ApiAnswer, findObject, type KubeClient } from '../../cluster/kube-client.ts';
import { type KubeObject, NAMESPACE, STAYS } from '../../hosts/pod-access/manifest.ts';
import { EnvironmentError, UsageError } from '../../util/errors.ts';
import { waitFor } from '../../util/wait.ts';
import { NAMESPACES } from '../own-namespace.ts';
import { PODS } from './pod-outcomes.ts';

const DELETION_TIMEOUT_MS = 60_000;
const PATH = `${NAMESPACES}/${NAMESPACE}`;
const COLLECTIONS: Readonly<Record<KubeObject['kind'], string>> = {
  Namespace: NAMESPACES,
  ServiceAccount: `${PATH}/serviceaccounts`,
  Pod: PODS,
  DaemonSet: `/apis/apps/v1/namespaces/${NAMESPACE}/daemonsets`,
};

/** Replaces one that a killed holdfast has left. @throws UsageError if it is in use */
export async function createNamespace(
  client: KubeClient,
  namespace: KubeObject,
  signal: AbortSignal,
): Promise<void> {
  const limit = { timeoutMs: DELETION_TIMEOUT_MS, intervalMs: 500, signal };
  const created = await waitFor(`the deletion of the former namespace ${NAMESPACE}`, limit, async () => {
    const answer = await client.request('POST', NAMESPACES, namespace);
    if (answer.status !== 409) return { done: answer };
    const metadata = (await findObject<V1Namespace>(client, PATH))?.metadata;
    if (metadata?.labels?.[STAYS] && !metadata.deletionTimestamp) return { done: answer };
    await client.request('DELETE', PATH);
    return { missing: 'it still exists' };
  });
  if (created.status === 409) {
    throw new UsageError(`the cluster is attached already, with pods in the namespace ${NAMESPACE}`, {
      hint: `detach it with holdfast down; if that machine is gone: kubectl delete namespace ${NAMESPACE}`,
    });
  }
  requireCreated(namespace, created);
}

export async function createObject(client: KubeClient, object: KubeObject): Promise<void> {
  requireCreated(object, await client.request('POST', COLLECTIONS[object.kind], object));
}

/** @throws EnvironmentError with the words of the API, such as those of Pod Security */
function requireCreated({ kind, metadata }: KubeObject, { status, body }: ApiAnswer): void {
  if (status === 201) return;
  throw new EnvironmentError(
    `the cluster rejects ${kind} ${metadata.name}: HTTP status ${status}: ${messageIn(body)}`,
    {
      hint:
        `allow privileged pods with hostPID and hostNetwork in the namespace ${NAMESPACE}, in Pod Security and in the policies of ` +
        'admission webhooks; --print-access shows the pods',
    },
  );
}

/** Proxies answer with something else than a Status. */
function messageIn(body: string): string {
  try {
    return (JSON.parse(body) as { readonly message: string }).message;
  } catch {
    return body.slice(0, 300);
  }
}
