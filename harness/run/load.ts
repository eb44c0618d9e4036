// Implements --load: background clients that send API requests during the scenarios, in a namespace of their own.
import { readEtcdStatus } from '../cluster/inspection/etcd-status.ts';
import type { Testbed } from '../hosts/provider.ts';
import { describeDatabaseSize, lintDatabaseSize, formatMebibytes } from '../lint/cluster/etcd.ts';
import { newProcessNamespace, ManagedNamespace } from '../kube/namespace.ts';
import { requirePermissions, type RequiredPermission } from '../kube/rights.ts';
import { type ApiLoad, describeLoad, LOAD_LEVELS, type LoadReport } from '../measure/load/levels.ts';
import { type RunningLoadClients, startLoadClients } from '../measure/load/start-clients.ts';
import { endpointUrl } from '../domain/facts.ts';
import { followJournal, type Journal, fileSizeBytes } from '../record/journal.ts';
import type { RunClock } from '../util/clock.ts';
import { asError, EnvironmentError, explainError } from '../util/errors.ts';
import { waitFor } from '../util/wait.ts';
import type { CallerHooks } from './caller.ts';
import type { ExperimentFrame } from './experiment.ts';
import { connectToCluster } from './testbeds/find.ts';

const LOAD_PERMISSIONS: readonly RequiredPermission[] = [
  ...['create', 'list', 'watch', 'patch', 'delete'].map((verb) => ({ verb, resource: 'configmaps' })),
  ...['create', 'patch'].map((verb) => ({ verb, resource: 'leases', group: 'coordination.k8s.io' })),
];
const CREATE_SECRETS_PERMISSION: RequiredPermission = { verb: 'create', resource: 'secrets' };
/** The clients normally exit when their stdin closes. This limit ends them if the connection hangs instead. */
const MAX_LOAD_DURATION_MS = 12 * 3_600_000;
/**
 * The base time that a run waits for the objects to be created; after that it starts with fewer objects. Two busy cores create 200 to 500
 * objects per second.
 */
const FILL_BASE_TIMEOUT_MS = 40_000;
const FILL_TIMEOUT_PER_OBJECT_MS = 10;
/** The space that a 2 KiB object takes in etcd's database, whose pages are only partly filled. */
const ETCD_BYTES_PER_OBJECT = 4_096;

interface LoadRunContext {
  readonly testbed: Testbed;
  readonly load: ApiLoad;
  readonly journal: Journal;
  /** The file path of `journal`. */
  readonly path: string;
  readonly clock: RunClock;
  /** Cancels the wait for the objects to be created. */
  readonly signal: AbortSignal;
  /** Shows a line of text to the user. */
  readonly say: (text: string) => void;
}

/**
 * Starts the load, and resolves when its objects exist. The load stops immediately if --abort-when ends the run.
 * @returns a function that stops the load and removes its namespace
 * @throws EnvironmentError if the user may not create the objects, or etcd has no space for them
 */
async function startLoad(loaded: LoadRunContext): Promise<() => Promise<void>> {
  const { testbed, load, journal, clock, signal } = loaded;
  const { name: level, ...work } = load;
  const objects = work.objects + work.stored;
  const note = (text: string): void => journal.append({ type: 'note', atMs: clock.now(), text });
  const cluster = await connectToCluster(testbed);
  const namespace = new ManagedNamespace(cluster, newProcessNamespace('load'));
  const [following, ending] = [new AbortController(), new AbortController()];
  let clients: RunningLoadClients | undefined;
  let isCreated = false;
  const endClients = async (): Promise<void> => {
    ending.abort();
    await clients?.stop();
  };
  const reports: LoadReport[] = [];
  const stop = async (): Promise<void> => {
    following.abort();
    await endClients();
    reportAchievedLoad(reports, loaded);
    const problem = isCreated ? await namespace.remove().catch(asError) : undefined;
    cluster.close();
    if (problem === undefined) return;
    const left = { what: 'namespace', namespace: namespace.name, reason: problem.message } as const;
    journal.append({ type: 'cleanup.failed', atMs: clock.now(), ...left });
  };
  try {
    await requirePermissions(
      cluster,
      '--load',
      work.stored > 0 ? [...LOAD_PERMISSIONS, CREATE_SECRETS_PERMISSION] : LOAD_PERMISSIONS,
    );
    await requireEtcdSpace(testbed, objects);
    isCreated = true;
    await namespace.create();
    const { caPem, ...client } = cluster.credentials;
    const config = {
      ...work,
      url: endpointUrl(cluster.topology),
      serverName: cluster.topology.cluster.endpointName,
      caPem,
      client,
      namespace: namespace.name,
      maxDurationMs: MAX_LOAD_DURATION_MS,
    };
    clients = await startLoadClients(testbed, config, (report) => {
      reports.push(report);
      journal.append({ type: 'load', atMs: clock.now(), level, perS: work.perS, ...report });
    });
    void clients.ended.catch(explainError).then((reason) => {
      if (!ending.signal.aborted) note(`the clients of --load ended by themselves: ${reason}`);
    });
    void stopLoadOnAbort(loaded, following.signal, endClients);
    await waitForLoadObjects(objects, reports, signal).catch((thrown: unknown) => note(explainError(thrown)));
    signal.throwIfAborted();
  } catch (thrown) {
    await stop();
    throw thrown;
  }
  return stop;
}

/** @param reports the reports of the clients, to which new reports are appended during the wait */
async function waitForLoadObjects(
  objects: number,
  reports: readonly LoadReport[],
  signal: AbortSignal,
): Promise<void> {
  const limit = {
    timeoutMs: FILL_BASE_TIMEOUT_MS + FILL_TIMEOUT_PER_OBJECT_MS * objects,
    intervalMs: 500,
    signal,
  };
  await waitFor(`${objects} objects of --load`, limit, () => {
    // The first requests show that all objects were created. The object count cannot show that, because the clients then keep replacing
    // objects.
    const { requests = 0, objects: exist = 0 } = reports.at(-1) ?? {};
    return Promise.resolve(requests > 0 ? { done: true } : { missing: `${exist} exist` });
  });
}

/** Refuses a load that would nearly fill etcd, because a full etcd rejects the writes of all clients. */
async function requireEtcdSpace(testbed: Testbed, objects: number): Promise<void> {
  const { members } = await readEtcdStatus(testbed);
  const addedBytes = objects * ETCD_BYTES_PER_OBJECT;
  // If etcd's size is unknown, the object counts of the predefined load levels are still allowed, because they take only a few megabytes.
  if (members.length === 0 && objects > LOAD_LEVELS.heavy.objects) {
    throw new EnvironmentError(
      `cannot tell whether ${objects} objects of --load fit into etcd: no member reports its size`,
      {
        hint: `choose at most ${LOAD_LEVELS.heavy.objects} with --objects, or add the hosts of etcd to the topology. Nothing was changed`,
      },
    );
  }
  const full = members.find(
    (member) =>
      lintDatabaseSize({ ...member, sizeBytes: (member.usedBytes ?? member.sizeBytes ?? 0) + addedBytes })
        .length > 0,
  );
  if (!full) return;
  throw new EnvironmentError(
    `${objects} objects of --load would nearly fill etcd on ${full.host}: they take ${formatMebibytes(addedBytes)}, and it has ${describeDatabaseSize(full)}`,
    { hint: 'choose fewer with --objects. Nothing was changed' },
  );
}

function reportAchievedLoad(reports: readonly LoadReport[], { load, say }: LoadRunContext): void {
  // Reports without requests are left out: they come from the time in which the clients were still creating objects.
  const working = reports.filter(({ requests }) => requests > 0);
  if (working.length === 0) return;
  const seconds = working.reduce((sum, { windowMs }) => sum + windowMs, 0) / 1_000;
  const requests = working.reduce((sum, one) => sum + one.requests, 0);
  const perS = Math.round(requests / Math.max(1, seconds));
  const objects = reports.at(-1)?.objects ?? 0;
  say(`load: the cluster carried ${perS} of ${load.perS} requests/s, with ${objects} objects`);
}

async function stopLoadOnAbort(
  { path }: LoadRunContext,
  signal: AbortSignal,
  end: () => Promise<void>,
): Promise<void> {
  for await (const { type } of followJournal(path, { signal, fromByte: fileSizeBytes(path) })) {
    if (type === 'safety.abort') await end();
  }
}

interface RequestedLoad extends ExperimentFrame {
  readonly request: { readonly load?: ApiLoad | undefined };
  readonly caller: Required<CallerHooks>;
  readonly signal: AbortSignal;
}

/** Returns the function that stops the load, or undefined if --load was not given. */
export async function startRequestedLoad(
  { request: { load }, folder, phase, journal, clock, signal, caller }: RequestedLoad,
  testbed: Testbed,
): Promise<(() => Promise<void>) | undefined> {
  if (load === undefined) return undefined;
  const loaded = { testbed, load, journal, path: folder.journal, clock, signal, say: caller.note };
  return phase(`load (${describeLoad(load)})`, () => startLoad(loaded));
}
