// Gives holdfast access to the nodes of a cluster without an SSH login, through a pod on each node (harness/hosts/pod-access). A fault may
// take down the API or kubelet, so the pods only start an SSH server: the host's own sshd, or on Talos an sshd in the pod.
import { readFile, rm, writeFile } from 'node:fs/promises';
import { basename, join, resolve } from 'node:path';
import { stringify } from 'yaml';
import type { Inventory } from '../../cluster/survey/inventory.ts';
import { LENT_KUBECONFIG } from '../../hosts/pod-access/host-access.ts';
import {
  accessObjects,
  type AccessPlan,
  type KubeObject,
  NAMESPACE,
  podsStay,
  STATE_IN_POD,
} from '../../hosts/pod-access/manifest.ts';
import type { KubeClient } from '../../kube/client.ts';
import { type ApiAccess, openAccess } from '../../kube/login/access.ts';
import type { KubeconfigChoice } from '../../kube/login/kubeconfig-choice.ts';
import { OwnNamespace } from '../../kube/namespace.ts';
import { requireRights, type Right } from '../../kube/rights.ts';
import { PROBE_IMAGE } from '../../measure/in-pods/probe-pod-objects.ts';
import { clusterName } from '../../domain/topology/schema.ts';
import { asError, EnvironmentError, UsageError } from '../../util/errors.ts';
import { ABOUT } from '../../util/version.ts';
import { isAttached } from '../testbeds/find.ts';
import { createNamespace, createObject } from './access-namespace.ts';
import { type PodCommand, runInPod } from './command-in-pod.ts';
import {
  fromNodeItself,
  KEY,
  knownHostsOf,
  nodeOf,
  publicKeyIn,
  readyNodes,
  throughPods,
} from './nodes-as-hosts.ts';
import { awaitPods } from './pod-outcomes.ts';
import { accessFolder, type PodsRecord, podsRecords, removePodsRecord, writePodsRecord } from './records.ts';

const RIGHTS: readonly Right[] = [
  { verb: 'create', resource: 'serviceaccounts' },
  { verb: 'create', resource: 'pods' },
  { verb: 'list', resource: 'pods' },
];
const STAYING_RIGHTS: readonly Right[] = [
  { verb: 'create', resource: 'daemonsets', group: 'apps' },
  { verb: 'get', resource: 'pods/log' },
];
/** The Kubernetes version decides whether `pods/exec` needs the verb get or create, so both are required. */
const COMMAND_RIGHTS: readonly Right[] = ['get', 'create'].map((verb) => ({ verb, resource: 'pods/exec' }));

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

interface Parts extends Pick<PodAccessRequest, 'note'> {
  readonly access: ApiAccess;
  readonly client: KubeClient;
  readonly plan: AccessPlan;
  readonly objects: readonly KubeObject[];
  readonly record: PodsRecord;
}

export class PodAccess {
  /** The inventory with which the hosts can be reached after `open`. */
  readonly inventory: Inventory;
  readonly #parts: Parts;
  #hasNamespace = false;

  /**
   * Plans the access without creating anything on the cluster.
   * @throws UsageError for an invalid request, or EnvironmentError if the nodes cannot be read
   */
  static async plan(request: PodAccessRequest): Promise<PodAccess> {
    const access = await openAccess(request.choice);
    try {
      return await PodAccess.#planWith(access, request);
    } catch (thrown) {
      access.close();
      throw thrown;
    }
  }

  static async #planWith(access: ApiAccess, request: PodAccessRequest): Promise<PodAccess> {
    const { name, inventory, image, fromNode, choice, note } = request;
    const { context } = access.server;
    const { client } = access;
    const nodes = await readyNodes(access, client);
    const cluster = name ?? inventory?.name ?? context.toLowerCase().replaceAll(/[^a-z0-9.-]+/g, '-');
    if (!clusterName.safeParse(cluster).success) {
      throw new UsageError(`"${cluster}" is not a valid cluster name`, { hint: 'choose one: --name prod' });
    }
    const folder = accessFolder(cluster, fromNode === undefined ? undefined : STATE_IN_POD);
    const fromHere = throughPods({ inventory, cluster, nodes, folder });
    const reached = fromNode === undefined ? fromHere : fromNodeItself(fromHere, fromNode, { nodes, folder });
    const chosen = reached.hosts.flatMap((host) => nodeOf(host, nodes) ?? []);
    const named = (isTalos: boolean): readonly string[] =>
      chosen.filter((node) => node.isTalos === isTalos).map((node) => node.name);
    const places = { opened: named(false), staying: named(true), fromNode };
    await requireFit(places, request, { cluster, access });
    const plan = {
      ...places,
      image: image ?? PROBE_IMAGE,
      publicKey: await publicKeyIn(accessFolder(cluster)),
    };
    const kubeconfig = choice.kubeconfig && resolve(choice.kubeconfig);
    const record = { cluster, choice: { context, kubeconfig }, fromNode, reports: [] };
    return new PodAccess(reached, { access, client, plan, record, note, objects: await accessObjects(plan) });
  }

  private constructor(inventory: Inventory, parts: Parts) {
    this.inventory = inventory;
    this.#parts = parts;
  }

  get plan(): AccessPlan {
    return this.#parts.plan;
  }

  /** The exact objects that `open` will create. */
  get objects(): readonly KubeObject[] {
    return this.#parts.objects;
  }

  /** @throws EnvironmentError that lists the RBAC permissions that the user lacks */
  async requireRights(): Promise<void> {
    const { client, plan } = this.#parts;
    const rights = [
      ...RIGHTS,
      ...(plan.staying.length > 0 ? STAYING_RIGHTS : []),
      ...(plan.fromNode === undefined ? [] : COMMAND_RIGHTS),
    ];
    const otherwise = 'list the hosts with their SSH settings in an inventory';
    await requireRights(client, 'access through pods', rights, otherwise);
  }

  /**
   * Creates the pods, and resolves when all nodes accept holdfast's key. The nodes remove the access after five minutes, unless
   * `keepAccess` is called.
   * @throws EnvironmentError with the reason for each node that could not be opened
   */
  async open(signal: AbortSignal): Promise<void> {
    const { access, client, plan, objects, record } = this.#parts;
    const folder = accessFolder(record.cluster);
    try {
      for (const object of objects) {
        if (object.kind === 'Namespace') await this.#createNamespace(object, signal);
        else if (object.kind !== 'Pod') await createObject(client, object);
      }
      await Promise.all(objects.filter(({ kind }) => kind === 'Pod').map((pod) => createObject(client, pod)));
      const keys = await awaitPods(client, plan, signal);
      for (const node of [...plan.opened, ...plan.staying])
        await writeFile(knownHostsOf(folder, node), `* ${keys.get(node) ?? ''}\n`);
      if (plan.staying.length > 0) await writeFile(join(folder, LENT_KUBECONFIG), kubeconfigOf(access));
    } finally {
      if (!podsStay(plan)) await this.abandon();
    }
  }

  async #createNamespace(namespace: KubeObject, signal: AbortSignal): Promise<void> {
    const { client, plan, record } = this.#parts;
    await createNamespace(client, namespace, signal);
    this.#hasNamespace = true;
    if (podsStay(plan)) writePodsRecord(record);
  }

  /**
   * Makes the holdfast in the pod on `fromNode` attach the cluster. Call this after `open`.
   * @returns the exit code of that command
   */
  async attachInPod(command: Omit<PodCommand, 'files'>): Promise<number> {
    const { plan, record } = this.#parts;
    let version = '';
    const ignore = (): void => undefined;
    await runInPod(record, {
      words: ['--version'],
      stdout: (bytes) => (version += String(bytes)),
      stderr: ignore,
    });
    if (version.trim() !== ABOUT.version) {
      throw new EnvironmentError(
        `${plan.image} has ${version ? `holdfast ${version.trim()}` : 'no holdfast'}`,
        {
          hint: `name the image of holdfast ${ABOUT.version} with --pod-image (docs/container.md)`,
        },
      );
    }
    const [here, there] = [accessFolder(record.cluster), accessFolder(record.cluster, STATE_IN_POD)];
    const paths = [
      join(here, KEY),
      ...[...plan.opened, ...plan.staying].map((node) => knownHostsOf(here, node)),
      ...(plan.staying.length > 0 ? [join(here, LENT_KUBECONFIG)] : []),
    ];
    const inventory = join(there, 'inventory.json');
    const files: Record<string, string | Buffer> = { [inventory]: JSON.stringify(this.inventory) };
    for (const path of paths) files[join(there, basename(path))] = await readFile(path);
    await rm(join(here, LENT_KUBECONFIG), { force: true });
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
    const { client, plan, record, note } = this.#parts;
    if (!this.#hasNamespace) return;
    this.#hasNamespace = false;
    try {
      await new OwnNamespace(client, { name: NAMESPACE, labels: {} }).remove();
      if (podsStay(plan)) removePodsRecord(record.cluster);
    } catch (thrown) {
      const removal = podsStay(plan)
        ? `holdfast down --cluster ${record.cluster}`
        : `kubectl delete namespace ${NAMESPACE}`;
      note(`${asError(thrown).message}\n→ remove the pods: ${removal}`);
    }
  }

  close(): void {
    this.#parts.access.close();
  }
}

/** @throws UsageError if pods have to keep running, but the image or a client certificate is missing, or the cluster is already attached */
async function requireFit(
  places: Pick<AccessPlan, 'staying' | 'fromNode'>,
  { image }: PodAccessRequest,
  { cluster, access }: { readonly cluster: string; readonly access: ApiAccess },
): Promise<void> {
  if (!podsStay(places)) return;
  const isTalos = places.staying.length > 0;
  if (image === undefined) {
    throw new UsageError(
      `${isTalos ? 'Talos has no programs for faults, so it' : '--from-node'} needs the image of holdfast`,
      {
        hint: 'put it in a registry of the cluster (docs/container.md), and name it with --pod-image',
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
  if (podsRecords(cluster).length > 0 || (await isAttached(cluster))) {
    throw new UsageError(`${cluster} is attached already`, {
      hint: `detach it first: holdfast down --cluster ${cluster}`,
    });
  }
}

/** Returns a kubeconfig with embedded credentials, for hosts that have no admin kubeconfig of their own. */
function kubeconfigOf({ server, credentials }: ApiAccess): string {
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
