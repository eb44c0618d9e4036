// Gives holdfast access to the nodes of a cluster without an SSH login, through a pod on each node (harness/hosts/pod-access). A fault may
// take down the API or kubelet, so the pods only start an SSH server: the host's own sshd, or on Talos an sshd in the pod.
import { readFile, rm, writeFile } from 'node:fs/promises';
import { basename, join, resolve } from 'node:path';
import { stringify } from 'yaml';
import type { Inventory } from '../../cluster/survey/inventory.ts';
import { KUBECONFIG_COPY_FILE } from '../../hosts/pod-access/host-access.ts';
import {
  podAccessManifests,
  type PodAccessPlan,
  type KubeObject,
  ACCESS_NAMESPACE,
  hasPersistentPods,
  POD_STATE_FOLDER,
} from '../../hosts/pod-access/manifest.ts';
import type { KubeClient } from '../../kube/client.ts';
import { type KubeconfigConnection, connectWithKubeconfig } from '../../kube/login/access.ts';
import type { KubeconfigChoice } from '../../kube/login/kubeconfig-choice.ts';
import { ManagedNamespace } from '../../kube/namespace.ts';
import { requirePermissions, type RequiredPermission } from '../../kube/rights.ts';
import { PROBE_IMAGE } from '../../measure/in-pods/probe-pod-objects.ts';
import { clusterNameSchema } from '../../domain/topology/schema.ts';
import { asError, EnvironmentError, UsageError } from '../../util/errors.ts';
import { PACKAGE_JSON } from '../../util/version.ts';
import { isAttached } from '../testbeds/find.ts';
import { recordAttached } from '../testbeds/owners.ts';
import { createAccessNamespace, createAccessObject } from './access-namespace.ts';
import { type PodCommand, runInPod } from './command-in-pod.ts';
import {
  inventoryFromInsideNode,
  PRIVATE_KEY_FILE,
  knownHostsPath,
  findNodeOfHost,
  ensureSshPublicKey,
  listReadyLinuxNodes,
  inventoryForPodAccess,
} from './nodes-as-hosts.ts';
import { waitForAccessPods } from './pod-outcomes.ts';
import {
  podAccessKeyFolder,
  type PodsRecord,
  readPodsRecords,
  removePodsRecord,
  writePodsRecord,
} from './records.ts';

const ACCESS_POD_PERMISSIONS: readonly RequiredPermission[] = [
  { verb: 'create', resource: 'serviceaccounts' },
  { verb: 'create', resource: 'pods' },
  { verb: 'list', resource: 'pods' },
];
const DAEMON_SET_PERMISSIONS: readonly RequiredPermission[] = [
  { verb: 'create', resource: 'daemonsets', group: 'apps' },
  { verb: 'get', resource: 'pods/log' },
];
/** The Kubernetes version decides whether `pods/exec` needs the verb get or create, so both are required. */
const POD_EXEC_PERMISSIONS: readonly RequiredPermission[] = ['get', 'create'].map((verb) => ({
  verb,
  resource: 'pods/exec',
}));

export interface PodAccessRequest {
  readonly choice: KubeconfigChoice;
  /** The name under which the cluster is attached. The default is the inventory's name, or else the name of the context. */
  readonly name?: string | undefined;
  /** The hosts to open. By default, all Linux nodes that are Ready are opened. */
  readonly inventory?: Inventory | undefined;
  /** The image of the pods, which needs a shell and nsenter. If the pods keep running, it must be holdfast's own image. */
  readonly image?: string | undefined;
  /** The node on which holdfast itself should run. */
  readonly fromNode?: string | undefined;
  /** Receives a message if the pods could not be removed. */
  readonly note: (text: string) => void;
}

interface PodAccessState extends Pick<PodAccessRequest, 'note'> {
  readonly access: KubeconfigConnection;
  readonly client: KubeClient;
  readonly plan: PodAccessPlan;
  readonly objects: readonly KubeObject[];
  readonly record: PodsRecord;
}

export class PodAccess {
  /** The inventory with which the hosts can be reached after `open`. */
  readonly inventory: Inventory;
  readonly #state: PodAccessState;
  #hasNamespace = false;

  /**
   * Plans the access without creating anything on the cluster.
   * @throws UsageError for an invalid request, or EnvironmentError if the nodes cannot be read
   */
  static async plan(request: PodAccessRequest): Promise<PodAccess> {
    const access = await connectWithKubeconfig(request.choice);
    try {
      return await PodAccess.#planWith(access, request);
    } catch (thrown) {
      access.close();
      throw thrown;
    }
  }

  static async #planWith(access: KubeconfigConnection, request: PodAccessRequest): Promise<PodAccess> {
    const { name, inventory, image, fromNode, choice, note } = request;
    const { context } = access.server;
    const { client } = access;
    const nodes = await listReadyLinuxNodes(access, client);
    const cluster = name ?? inventory?.name ?? context.toLowerCase().replaceAll(/[^a-z0-9.-]+/g, '-');
    if (!clusterNameSchema.safeParse(cluster).success) {
      throw new UsageError(`"${cluster}" is not a valid cluster name`, { hint: 'choose one: --name prod' });
    }
    const folder = podAccessKeyFolder(cluster, fromNode === undefined ? undefined : POD_STATE_FOLDER);
    const fromHere = inventoryForPodAccess({ inventory, cluster, nodes, folder });
    const reached =
      fromNode === undefined ? fromHere : inventoryFromInsideNode(fromHere, fromNode, { nodes, folder });
    const chosen = reached.hosts.flatMap((host) => findNodeOfHost(host, nodes) ?? []);
    const named = (isTalos: boolean): readonly string[] =>
      chosen.filter((node) => node.isTalos === isTalos).map((node) => node.name);
    const places = { opened: named(false), staying: named(true), fromNode };
    await requirePodsCanKeepRunning(places, request, { cluster, access });
    const plan = {
      ...places,
      image: image ?? PROBE_IMAGE,
      publicKey: await ensureSshPublicKey(podAccessKeyFolder(cluster)),
    };
    const kubeconfig = choice.kubeconfig && resolve(choice.kubeconfig);
    const record = { cluster, choice: { context, kubeconfig }, fromNode, reports: [] };
    return new PodAccess(reached, {
      access,
      client,
      plan,
      record,
      note,
      objects: await podAccessManifests(plan),
    });
  }

  private constructor(inventory: Inventory, parts: PodAccessState) {
    this.inventory = inventory;
    this.#state = parts;
  }

  get plan(): PodAccessPlan {
    return this.#state.plan;
  }

  /** The exact objects that `open` will create. */
  get objects(): readonly KubeObject[] {
    return this.#state.objects;
  }

  /** @throws EnvironmentError that lists the RBAC permissions that the user lacks */
  async requireRights(): Promise<void> {
    const { client, plan } = this.#state;
    const rights = [
      ...ACCESS_POD_PERMISSIONS,
      ...(plan.staying.length > 0 ? DAEMON_SET_PERMISSIONS : []),
      ...(plan.fromNode === undefined ? [] : POD_EXEC_PERMISSIONS),
    ];
    const otherwise = 'list the hosts with their SSH settings in an inventory';
    await requirePermissions(client, 'access through pods', rights, otherwise);
  }

  /**
   * Creates the pods, and resolves when all nodes accept holdfast's key. The nodes remove the access after five minutes, unless
   * `makePodAccessPermanent` is called.
   * @throws EnvironmentError with the reason for each node that could not be opened
   */
  async open(signal: AbortSignal): Promise<void> {
    const { access, client, plan, objects, record } = this.#state;
    const folder = podAccessKeyFolder(record.cluster);
    try {
      for (const object of objects) {
        if (object.kind === 'Namespace') await this.#createNamespace(object, signal);
        else if (object.kind !== 'Pod') await createAccessObject(client, object);
      }
      await Promise.all(
        objects.filter(({ kind }) => kind === 'Pod').map((pod) => createAccessObject(client, pod)),
      );
      const keys = await waitForAccessPods(client, plan, signal);
      for (const node of [...plan.opened, ...plan.staying])
        await writeFile(knownHostsPath(folder, node), `* ${keys.get(node) ?? ''}\n`);
      if (plan.staying.length > 0)
        await writeFile(join(folder, KUBECONFIG_COPY_FILE), selfContainedKubeconfig(access));
    } finally {
      if (!hasPersistentPods(plan)) await this.abandon();
    }
  }

  async #createNamespace(namespace: KubeObject, signal: AbortSignal): Promise<void> {
    const { client, plan, record } = this.#state;
    await createAccessNamespace(client, namespace, signal);
    this.#hasNamespace = true;
    if (!hasPersistentPods(plan)) return;
    recordAttached(record.cluster, 'pods');
    writePodsRecord(record);
  }

  /**
   * Makes the holdfast in the pod on `fromNode` attach the cluster. Call this after `open`.
   * @returns the exit code of that command
   */
  async attachInPod(command: Omit<PodCommand, 'files'>): Promise<number> {
    const { plan, record } = this.#state;
    let version = '';
    const ignore = (): void => undefined;
    await runInPod(record, {
      words: ['--version'],
      stdout: (bytes) => (version += String(bytes)),
      stderr: ignore,
    });
    if (version.trim() !== PACKAGE_JSON.version) {
      throw new EnvironmentError(
        `${plan.image} has ${version ? `holdfast ${version.trim()}` : 'no holdfast'}`,
        {
          hint: `name the image of holdfast ${PACKAGE_JSON.version} with --pod-image (docs/release.md)`,
        },
      );
    }
    const [here, there] = [
      podAccessKeyFolder(record.cluster),
      podAccessKeyFolder(record.cluster, POD_STATE_FOLDER),
    ];
    const paths = [
      join(here, PRIVATE_KEY_FILE),
      ...[...plan.opened, ...plan.staying].map((node) => knownHostsPath(here, node)),
      ...(plan.staying.length > 0 ? [join(here, KUBECONFIG_COPY_FILE)] : []),
    ];
    const inventory = join(there, 'inventory.json');
    const files: Record<string, string | Buffer> = { [inventory]: JSON.stringify(this.inventory) };
    for (const path of paths) files[join(there, basename(path))] = await readFile(path);
    await rm(join(here, KUBECONFIG_COPY_FILE), { force: true });
    return runInPod(record, {
      ...command,
      files,
      words: ['attach', '--opened', inventory, ...command.words],
    });
  }

  /**
   * Removes what `open` created in the API; a second call does nothing. Errors are only reported, because throwing would hide the error
   * that made the caller give up.
   */
  async abandon(): Promise<void> {
    const { client, plan, record, note } = this.#state;
    if (!this.#hasNamespace) return;
    this.#hasNamespace = false;
    try {
      await new ManagedNamespace(client, { name: ACCESS_NAMESPACE, labels: {} }).remove();
      if (hasPersistentPods(plan)) removePodsRecord(record.cluster);
    } catch (thrown) {
      const removal = hasPersistentPods(plan)
        ? `holdfast down --cluster ${record.cluster}`
        : `kubectl delete namespace ${ACCESS_NAMESPACE}`;
      note(`${asError(thrown).message}\n→ remove the pods: ${removal}`);
    }
  }

  close(): void {
    this.#state.access.close();
  }
}

/** @throws UsageError if pods have to keep running, but the image or a client certificate is missing, or the cluster is already attached */
async function requirePodsCanKeepRunning(
  places: Pick<PodAccessPlan, 'staying' | 'fromNode'>,
  { image }: PodAccessRequest,
  { cluster, access }: { readonly cluster: string; readonly access: KubeconfigConnection },
): Promise<void> {
  if (!hasPersistentPods(places)) return;
  const isTalos = places.staying.length > 0;
  if (image === undefined) {
    throw new UsageError(
      `${isTalos ? 'Talos has no programs for faults, so it' : '--from-node'} needs the image of holdfast`,
      {
        hint: 'put it in a registry of the cluster (docs/release.md), and name it with --pod-image',
      },
    );
  }
  if (isTalos && access.credentials.certPem === undefined) {
    throw new UsageError(
      `context ${access.server.context} has no client certificate, which holdfast needs on Talos`,
      {
        hint: 'use the kubeconfig that "talosctl kubeconfig" writes',
      },
    );
  }
  if (readPodsRecords(cluster).length > 0 || (await isAttached(cluster))) {
    throw new UsageError(`${cluster} is attached already`, {
      hint: `detach it first: holdfast down --cluster ${cluster}`,
    });
  }
}

/** Returns a kubeconfig with embedded credentials, for hosts that have no admin kubeconfig of their own. */
function selfContainedKubeconfig({ server, credentials }: KubeconfigConnection): string {
  const data = (pem = ''): string => Buffer.from(pem).toString('base64');
  const name = 'holdfast';
  const user = {
    'client-certificate-data': data(credentials.certPem),
    'client-key-data': data(credentials.keyPem),
  };
  const config = {
    apiVersion: 'v1',
    kind: 'Config',
    'current-context': name,
    contexts: [{ name, context: { cluster: name, user: name } }],
    clusters: [{ name, cluster: { server: server.url, 'certificate-authority-data': data(server.caPem) } }],
    users: [{ name, user }],
  };
  return stringify(config, { lineWidth: 0 });
}
