// Installs the user's application in a lab. If the application has changed since its last installation, the old version is removed first.
import { createHash } from 'node:crypto';
import { runUserCommand } from '../../cluster/access/user-command.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import { tlsServerNameOf } from '../../domain/facts.ts';
import { requireDescribedTopology } from '../../domain/topology/topology.ts';
import { createApiserverClient } from '../../kube/client.ts';
import { UsageError } from '../../util/errors.ts';
import { omit } from '../../util/omit.ts';
import { type ProgressListener, trackTask } from '../../util/progress.ts';
import { firstMaster } from '../build/context.ts';
import { readLabRecord, writeLabRecord } from '../build/marker.ts';
import { syncDisks } from '../build/sync-disks.ts';
import type { Application } from './application.ts';
import { applyManifests, applyWhatIsPossible, checkManifests, isDefinition } from './apply.ts';
import type { InstallCommand } from './commands.ts';
import { copyImage, findMissingImages } from './copy-images.ts';
import { createObjectLister, type Installation } from './objects.ts';
import { type RemovalContext, removeInstallation } from './remove.ts';
import { awaitApplicationReady, unlessPodsAreStuck } from './startup.ts';
import { hasOwnStandardClass, installStorage } from './storage.ts';

const INSTALLATION_FILE = 'application.json';
/** The timeout includes the time that a request waits behind a hundred others. */
const REQUEST_TIMEOUT_MS = 30_000;

interface InstallContext extends RemovalContext {
  readonly cluster: Cluster;
  readonly progress: ProgressListener;
}

/** @throws UsageError if the API rejects a manifest, a command fails, or a pod cannot start */
export async function installApplication(
  cluster: Cluster,
  application: Application,
  { progress, signal }: Pick<InstallContext, 'progress' | 'signal'>,
): Promise<void> {
  const { testbed: lab, credentials } = cluster;
  const former = (await readLabRecord<Installation>(lab, INSTALLATION_FILE)) ?? { objects: [] };
  if (former.version === versionOf(application)) return;
  const topology = requireDescribedTopology(cluster.topology);
  const api = createApiserverClient(
    { address: firstMaster({ lab }).address, port: topology.cluster.apiPort },
    credentials,
    { from: lab.observer, serverName: tlsServerNameOf(topology), timeoutMs: REQUEST_TIMEOUT_MS },
  );
  try {
    const listObjects = await createObjectLister(api);
    await replaceInstallation(
      { lab, topology, signal, api, listObjects, cluster, progress },
      former,
      application,
    );
  } finally {
    api.close();
  }
}

function versionOf({ manifests, images, commands }: Application): string {
  const content = [
    manifests.map(({ object }) => object),
    [...images, ...commands].map(({ name, version }) => [name, version]),
  ];
  return createHash('sha256').update(JSON.stringify(content)).digest('hex');
}

async function replaceInstallation(
  context: InstallContext,
  former: Installation,
  application: Application,
): Promise<void> {
  const { lab, api, progress, signal } = context;
  const record = (installation: Installation): Promise<void> =>
    writeLabRecord(lab, INSTALLATION_FILE, installation);
  const listUids = async (): Promise<readonly string[]> =>
    (await context.listObjects()).map(({ uid }) => uid);
  const objects = application.manifests.map(({ reference }) => reference);
  let before: readonly string[];
  if (former.before ?? former.objects.length > 0) {
    await record(omit(former, 'version'));
    before = await trackTask(progress, 'former version removed', () =>
      removeInstallation(context, former, objects),
    );
  } else before = await listUids();
  if (!former.before || hasOwnStandardClass(former.objects) !== hasOwnStandardClass(objects))
    await trackTask(progress, 'storage class', () => installStorage(context, hasOwnStandardClass(objects)));
  await record({ objects, before });
  try {
    await createObjects(context, application);
    await trackTask(progress, 'pods ready', () => awaitApplicationReady(api, signal));
  } catch (thrown) {
    // Without this list, the next installation also removes what the user adds to the lab until then.
    await listUids()
      .then((after) => record({ objects, before, after }))
      .catch(() => undefined);
    throw thrown;
  }
  await syncDisks(lab, signal);
  await record({ version: versionOf(application), objects, before, after: await listUids() });
}

async function createObjects(
  context: InstallContext,
  { manifests, images, commands }: Application,
): Promise<void> {
  const { api, progress, signal } = context;
  const others = manifests.filter((one) => !isDefinition(one));
  const [missing] = await Promise.all([
    findMissingImages(context, images),
    applyManifests(context, manifests.filter(isDefinition)),
  ]);
  if (missing.length > 0)
    await trackTask(progress, 'manifests checked', () =>
      checkManifests(context, others, commands.length > 0),
    );
  for (const one of missing)
    await trackTask(progress, `image ${one.image.name}`, () => copyImage(one, signal));
  const isApplied = commands.length > 0 && (await applyWhatIsPossible(context, others));
  for (const command of commands)
    await trackTask(progress, command.name, () => runInstallCommand(context, command));
  if (isApplied) return;
  await trackTask(progress, 'manifests applied', () =>
    unlessPodsAreStuck(api, signal, (until) => applyManifests({ ...context, signal: until }, others)),
  );
}

async function runInstallCommand(
  { cluster, api, signal }: InstallContext,
  command: InstallCommand,
): Promise<void> {
  const { failure, text } = await unlessPodsAreStuck(api, signal, (until) =>
    runUserCommand(cluster, command, until),
  );
  if (failure === undefined) return;
  throw new UsageError(`${command.name} failed: ${failure}\n${text}`.trimEnd(), {
    hint: 'correct it, and run holdfast again',
  });
}
