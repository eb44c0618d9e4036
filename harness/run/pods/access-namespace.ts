// Creates the namespace of an access through pods, and the objects in it.
import { type KubeObject, NAMESPACE, STAYS } from '../../hosts/pod-access/manifest.ts';
import { call, StatusError } from '../../kube/calls.ts';
import type { Api } from '../../kube/client.ts';
import { OwnNamespace } from '../../kube/namespace.ts';
import { EnvironmentError, UsageError } from '../../util/errors.ts';
import { untilAborted } from '../../util/wait.ts';

const DELETION_TIMEOUT_MS = 60_000;

/** Replaces one that a killed holdfast has left. @throws UsageError if it is in use */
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

/** For `catch`. @throws EnvironmentError with the words of the API, such as those of Pod Security */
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

/** Proxies answer with something else than a Status. */
function messageIn(body: string): string {
  try {
    return (JSON.parse(body) as { readonly message: string }).message;
  } catch {
    return body.slice(0, 300);
  }
}
