// Installs the user's application in a lab. If the application has changed since its last installation, the old version is removed first.
import { createHash } from 'node:crypto';
import { posix } from 'node:path';
import type { Cluster } from '../../cluster/cluster.ts';
import { unreadyWorkloads } from '../../cluster/state/application.ts';
import type { ManifestObjectReference } from '../../config/manifests.ts';
import { ANY_EXIT_CODE } from '../../hosts/host.ts';
import { testbedRecordsLocation } from '../../hosts/provider.ts';
import { kubernetesNodeHosts } from '../../domain/description.ts';
import { requireDescribedTopology } from '../../domain/topology/topology.ts';
import { HoldfastError, UsageError } from '../../util/errors.ts';
import { type ProgressListener, trackTask } from '../../util/progress.ts';
import { waitFor } from '../../util/wait.ts';
import { importImage, kubectl, runOnEachHost, type LabStepContext } from '../build/context.ts';
import type { Application } from './application.ts';

const READY_TIMEOUT_MS = 180_000;
/** Objects of these kinds are applied first, because other objects depend on them. */
const KINDS_APPLIED_FIRST = ['Namespace', 'CustomResourceDefinition'];
/** These namespaces are never deleted with the application, even if a manifest declares them, because the lab needs them. */
const LAB_NAMESPACES = ['default', 'kube-system', 'kube-public', 'kube-node-lease', 'holdfast'];
/** Matches errors of kubectl apply that are worth a retry, for example because the application's own webhook is not ready yet. */
const RETRYABLE_APPLY_ERROR =
  /failed calling webhook|connection refused|i\/o timeout|\(Timeout\)|timed out|unable to handle the request/i;
/**
 * Matches the output of kubectl delete for a kind that the cluster does not have. The error is harmless, because no such objects can exist.
 */
const UNKNOWN_KIND_OUTPUT = /no matches for kind|^ensure CRDs are installed|^Warning: |^$/;

/** The content of application.json, the file in the lab that records which application is installed. */
interface InstalledApplication {
  /** A hash of the manifests and image versions. It is undefined until the installation is complete. */
  readonly version?: string;
  readonly objects: readonly ManifestObjectReference[];
}

/** @throws UsageError if the API rejects a manifest */
export async function installApplication(
  cluster: Cluster,
  { manifests, images }: Application,
  { progress, signal }: { readonly progress: ProgressListener; readonly signal: AbortSignal },
): Promise<void> {
  const { testbed: lab } = cluster;
  const place = { lab, topology: requireDescribedTopology(cluster.topology), signal };
  const { host, folder } = testbedRecordsLocation(lab);
  const path = posix.join(folder, 'application.json');
  const content = [...objectsInOrder(manifests), images.map(({ name, version }) => [name, version])];
  const version = createHash('sha256').update(JSON.stringify(content)).digest('hex');
  const { stdout } = await host.run(['sh', '-c', '[ ! -e "$1" ] || cat "$1"', 'sh', path], { signal });
  const former = JSON.parse(stdout || '{"objects": []}') as InstalledApplication;
  if (former.version === version) return;
  const recordInstalled = (installed: InstalledApplication): Promise<void> =>
    host.upload(path, JSON.stringify(installed));
  if (former.objects.length > 0) {
    await recordInstalled({ objects: former.objects });
    await trackTask(progress, 'former version removed', () => deleteObjects(place, former.objects));
  }
  const objects = manifests.flatMap(({ reference }) =>
    reference.kind === 'Namespace' && LAB_NAMESPACES.includes(reference.metadata.name) ? [] : reference,
  );
  await recordInstalled({ objects });
  for (const { name, open } of images) {
    await trackTask(progress, `image ${name}`, () =>
      runOnEachHost(place, kubernetesNodeHosts(place.topology), async (node) =>
        importImage(node, await open(), signal),
      ),
    );
  }
  await trackTask(progress, 'manifests applied', () => applyManifests(place, manifests));
  await trackTask(progress, 'pods ready', () => awaitApplicationReady(cluster, place));
  await recordInstalled({ version, objects });
}

/** Returns the objects on which others depend, and then the other objects. */
function objectsInOrder(manifests: Application['manifests']): readonly (readonly object[])[] {
  return [true, false].map((isFirst) =>
    manifests
      .filter(({ reference }) => KINDS_APPLIED_FIRST.includes(reference.kind) === isFirst)
      .map(({ object }) => object),
  );
}

/** @throws UsageError if the API rejects a manifest */
export async function applyManifests(
  place: LabStepContext,
  manifests: Application['manifests'],
): Promise<void> {
  const [first = [], others = []] = objectsInOrder(manifests);
  await applyObjects(place, first);
  const definitions = manifests.filter(({ reference }) => reference.kind === 'CustomResourceDefinition');
  const stdin = toListManifest(definitions.map(({ reference }) => reference));
  if (definitions.length > 0)
    await kubectl(place, ['wait', '--for=condition=Established', '-f', '-'], { stdin });
  await applyObjects(place, others);
}

function toListManifest(items: readonly object[]): string {
  return JSON.stringify({ apiVersion: 'v1', kind: 'List', items });
}

async function applyObjects(place: LabStepContext, objects: readonly object[]): Promise<void> {
  if (objects.length === 0) return;
  const limit = { timeoutMs: READY_TIMEOUT_MS, intervalMs: 2_000, signal: place.signal };
  // Server-side apply is needed because large CRDs do not fit into the last-applied-configuration annotation.
  const args = ['apply', '--server-side', '--force-conflicts', '--filename', '-'];
  const refusal = await waitFor('the manifests of the application', limit, async () => {
    const { exitCode, stderr } = await kubectl(place, args, {
      stdin: toListManifest(objects),
      acceptExitCodes: ANY_EXIT_CODE,
    });
    if (exitCode === 0) return { done: undefined };
    return RETRYABLE_APPLY_ERROR.test(stderr) ? { missing: stderr } : { done: stderr.trim() };
  });
  if (refusal === undefined) return;
  throw new UsageError(`the cluster refuses a manifest of the application:\n${refusal}`, {
    hint: 'correct the manifest, and run the command again',
  });
}

/** Deletes custom resources before built-in objects, so that the operator is still running to remove their finalizers. */
async function deleteObjects(
  place: LabStepContext,
  objects: readonly ManifestObjectReference[],
): Promise<void> {
  const isBuiltIn = ({ apiVersion }: ManifestObjectReference): boolean =>
    /^(\w+\/)?v\d\w*$|\.k8s\.io\//.test(apiVersion);
  const args = ['delete', '--ignore-not-found', '--cascade=foreground', '--timeout=100s', '--filename', '-'];
  for (const batch of [objects.filter((one) => !isBuiltIn(one)), objects.filter(isBuiltIn)]) {
    if (batch.length === 0) continue;
    const options = { stdin: toListManifest(batch), acceptExitCodes: ANY_EXIT_CODE };
    const { exitCode, stderr } = await kubectl(place, args, options);
    if (
      exitCode === 0 ||
      (stderr !== '' && stderr.split('\n').every((line) => UNKNOWN_KIND_OUTPUT.test(line)))
    )
      continue;
    throw new HoldfastError(`cannot remove the former version of the application:\n${stderr.trim()}`, {
      hint: 'remove the lab with holdfast down, and create a new one',
    });
  }
}

async function awaitApplicationReady(cluster: Cluster, place: LabStepContext): Promise<void> {
  const limit = { timeoutMs: READY_TIMEOUT_MS, intervalMs: 1_000, signal: place.signal };
  try {
    await waitFor('the pods of the application', limit, async () => {
      const unready = await unreadyWorkloads(cluster);
      return unready.length === 0 ? { done: undefined } : { missing: unready.join(', ') };
    });
  } catch (thrown) {
    place.signal.throwIfAborted();
    const { stdout } = await kubectl(place, ['get', 'pods', '--all-namespaces', '--no-headers']);
    const waiting = stdout.split('\n').filter((line) => !/^$| (\d+)\/\1 | Completed /.test(line));
    throw new HoldfastError(`the application is not ready:\n${waiting.join('\n')}`, {
      cause: thrown,
      hint: 'create the lab with holdfast up, and look at these pods with kubectl describe and kubectl logs',
    });
  }
}
