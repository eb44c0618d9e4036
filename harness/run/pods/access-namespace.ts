// Creates the namespace and the objects that holdfast needs to reach a cluster's nodes through pods.
import { type KubeObject, NAMESPACE, STAYS } from '../../hosts/pod-access/manifest.ts';
import { call, StatusError } from '../../kube/calls.ts';
import type { Api } from '../../kube/client.ts';
import { OwnNamespace } from '../../kube/namespace.ts';
import { EnvironmentError, UsageError } from '../../util/errors.ts';
import { untilAborted } from '../../util/wait.ts';

const DELETION_TIMEOUT_MS = 60_000;

/**
 * Replaces a namespace that a killed holdfast process has left behind.
 * @throws UsageError if an attached cluster still uses the namespace
 */
export async function createNamespace(api: Api, object: KubeObject, signal: AbortSignal): Promise<void> {
  const namespace = new OwnNamespace(api, { labels: {}, ...object.metadata });
  const former = await namespace.find();
  if (former?.labels?.[STAYS] && !former.deletionTimestamp) {
    throw new UsageError(`the cluster is attached already, with pods in the namespace ${NAMESPACE}`, {
      hint: `detach it with holdfast down; if that machine is gone: kubectl delete namespace ${NAMESPACE}`,
    });
  }
  if (former) await untilAborted(signal, namespace.remove(DELETION_TIMEOUT_MS));
  signal.throwIfAborted();
  await namespace.create().catch(rejected(object));
}

export async function createObject(api: Api, body: KubeObject): Promise<void> {
  const where = { namespace: NAMESPACE, body };
  await call<unknown>(api, ({ core, apps }) => {
    if (body.kind === 'DaemonSet') return apps.createNamespacedDaemonSet(where);
    return body.kind === 'Pod' ? core.createNamespacedPod(where) : core.createNamespacedServiceAccount(where);
  }).catch(rejected(body));
}

/** Returns a `catch` handler that throws an EnvironmentError with the API's own message, such as a rejection by Pod Security. */
function rejected({ kind, metadata }: KubeObject): (thrown: unknown) => never {
  return (thrown) => {
    if (!(thrown instanceof StatusError)) throw thrown;
    const { status, body } = thrown.answer;
    throw new EnvironmentError(
      `the cluster rejects ${kind} ${metadata.name}: HTTP status ${status}: ${messageIn(body)}`,
      {
        hint:
          `allow privileged pods with hostPID and hostNetwork in the namespace ${NAMESPACE}, in Pod Security and in the policies of ` +
          'admission webhooks; --print-access shows the pods',
      },
    );
  };
}

/** Returns the message of a Kubernetes Status object. Proxies may answer with other content, which is returned shortened. */
function messageIn(body: string): string {
  try {
    return (JSON.parse(body) as { readonly message: string }).message;
  } catch {
    return body.slice(0, 300);
  }
}
