// Creates the namespace and the objects that holdfast needs to reach a cluster's nodes through pods.
import { type KubeObject, ACCESS_NAMESPACE, PERSISTENT_PODS_LABEL } from '../../hosts/pod-access/manifest.ts';
import { callTypedApi, ApiStatusError } from '../../kube/calls.ts';
import type { KubeApi } from '../../kube/client.ts';
import { ManagedNamespace } from '../../kube/namespace.ts';
import { EnvironmentError, UsageError } from '../../util/errors.ts';
import { raceWithAbortSignal } from '../../util/wait.ts';

const DELETION_TIMEOUT_MS = 60_000;

/**
 * Replaces a namespace that a killed holdfast process has left behind.
 * @throws UsageError if an attached cluster still uses the namespace
 */
export async function createAccessNamespace(
  api: KubeApi,
  object: KubeObject,
  signal: AbortSignal,
): Promise<void> {
  const namespace = new ManagedNamespace(api, { labels: {}, ...object.metadata });
  const former = await namespace.find();
  if (former?.labels?.[PERSISTENT_PODS_LABEL] && !former.deletionTimestamp) {
    throw new UsageError(`the cluster is attached already, with pods in the namespace ${ACCESS_NAMESPACE}`, {
      hint: `detach it with holdfast down; if that machine is gone: kubectl delete namespace ${ACCESS_NAMESPACE}`,
    });
  }
  if (former) await raceWithAbortSignal(signal, namespace.remove(DELETION_TIMEOUT_MS));
  signal.throwIfAborted();
  await namespace.create().catch(rethrowAsApiRejection(object));
}

export async function createAccessObject(api: KubeApi, body: KubeObject): Promise<void> {
  const where = { namespace: ACCESS_NAMESPACE, body };
  await callTypedApi<unknown>(api, ({ core, apps }) => {
    if (body.kind === 'DaemonSet') return apps.createNamespacedDaemonSet(where);
    return body.kind === 'Pod' ? core.createNamespacedPod(where) : core.createNamespacedServiceAccount(where);
  }).catch(rethrowAsApiRejection(body));
}

/** Returns a `catch` handler that throws an EnvironmentError with the API's own message, such as a rejection by Pod Security. */
function rethrowAsApiRejection({ kind, metadata }: KubeObject): (thrown: unknown) => never {
  return (thrown) => {
    if (!(thrown instanceof ApiStatusError)) throw thrown;
    const { status, body } = thrown.answer;
    throw new EnvironmentError(
      `the cluster rejects ${kind} ${metadata.name}: HTTP status ${status}: ${statusMessageOf(body)}`,
      {
        hint:
          `allow privileged pods with hostPID and hostNetwork in the namespace ${ACCESS_NAMESPACE}, in Pod Security and in the policies of ` +
          'admission webhooks; --print-access shows the pods',
      },
    );
  };
}

/** Returns the message of a Kubernetes Status object. Proxies may answer with other content, which is returned shortened. */
function statusMessageOf(body: string): string {
  try {
    return (JSON.parse(body) as { readonly message: string }).message;
  } catch {
    return body.slice(0, 300);
  }
}
