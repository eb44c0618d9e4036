// Removes an installation of the user's application from a lab, with its data, so that the next one starts as on a new lab. Nothing of it
// is kept, so nothing waits for grace periods, finalizers or the slow deletion of a namespace that is needed again.
import type { V1Pod } from '@kubernetes/client-node';
import { containerIds } from '../../cluster/state/readiness.ts';
import type { ManifestObjectReference } from '../../config/manifests.ts';
import { ignoreHttpStatus, requestJson } from '../../kube/calls.ts';
import type { KubeApi } from '../../kube/client.ts';
import { HoldfastError } from '../../util/errors.ts';
import { waitFor } from '../../util/wait.ts';
import type { LabStepContext } from '../build/context.ts';
import { type Installation, isDeclared, type LabObject, objectsOfInstallation } from './objects.ts';

const REMOVAL_TIMEOUT_MS = 100_000;
/** First goes what could refuse a deletion, and then what could create objects again. */
const DELETION_ORDER = [
  /WebhookConfiguration$|AdmissionPolicyBinding$|^APIService$/,
  /^(Deployment|StatefulSet|DaemonSet|CronJob)$/,
  /^(ReplicaSet|ReplicationController|Job)$/,
  /^Pod$/,
  /^(?!Namespace$|CustomResourceDefinition$)/,
  /^/,
];
/** The finalizer of these kinds deletes their content. */
const CONTAINER_KINDS = ['Namespace', 'CustomResourceDefinition'];
/** Kubernetes puts these objects into every namespace, and creates them again immediately. */
const NAMESPACE_DEFAULTS = ['ServiceAccount default', 'ConfigMap kube-root-ca.crt'];
const KILL_CONTAINERS_SCRIPT =
  'for id; do ctr --namespace k8s.io tasks kill --signal KILL "$id" & done; wait';

export interface RemovalContext extends LabStepContext {
  readonly api: KubeApi;
  readonly listObjects: () => Promise<readonly LabObject[]>;
}

/**
 * @param next the objects of the next installation, whose namespaces are only emptied
 * @returns the UIDs of the lab's other objects
 */
export async function removeInstallation(
  context: RemovalContext,
  former: Installation,
  next: readonly ManifestObjectReference[],
): Promise<readonly string[]> {
  const known = new Set<string>();
  const stays = (one: LabObject): boolean =>
    (one.kind === 'Namespace' && isDeclared(one, next) && !one.metadata.deletionTimestamp) ||
    NAMESPACE_DEFAULTS.includes(`${one.kind} ${one.metadata.name ?? ''}`);
  const limit = { timeoutMs: REMOVAL_TIMEOUT_MS, intervalMs: 50, signal: context.signal };
  return waitFor('the deletion of its objects', limit, async () => {
    const all = await context.listObjects();
    const own = objectsOfInstallation(all, former, known);
    for (const { uid } of own) known.add(uid);
    const left = own.filter((one) => !stays(one));
    if (left.length === 0) return { done: all.flatMap(({ uid }) => (known.has(uid) ? [] : uid)) };
    const stages = Map.groupBy(left, ({ kind }) => DELETION_ORDER.findIndex((kinds) => kinds.test(kind)));
    for (const stage of DELETION_ORDER.keys())
      await Promise.all((stages.get(stage) ?? []).map((object) => deleteObject(context, object)));
    return { missing: left.map(({ path }) => path).join(', ') };
  }).catch((thrown: unknown) => {
    context.signal.throwIfAborted();
    throw new HoldfastError('cannot remove the former version of the application', {
      cause: thrown,
      hint: 'remove the lab with holdfast down, and create a new one',
    });
  });
}

async function deleteObject(
  { api, lab, signal }: RemovalContext,
  { path, kind, metadata }: LabObject,
): Promise<void> {
  const options = { gracePeriodSeconds: 0, propagationPolicy: 'Background' };
  const deleted = await requestJson<V1Pod>(api, 'DELETE', path, options).catch(ignoreHttpStatus(404, 409));
  if (metadata.finalizers && !CONTAINER_KINDS.includes(kind))
    await requestJson(api, 'PATCH', path, { metadata: { finalizers: null } }).catch(ignoreHttpStatus(404));
  if (kind !== 'Pod' || !deleted?.spec?.nodeName) return;
  // kubelet would give the containers time to end, in which they could write to the next installation.
  const argv = ['sh', '-c', KILL_CONTAINERS_SCRIPT, 'sh', ...containerIds(deleted)];
  await lab.host(deleted.spec.nodeName).run(argv, { signal });
}
