// What a watch does on the cluster itself. Only what the user asked for: otherwise a watch changes nothing.
import type { Description } from '../design/description.ts';
import type { ClientIdentity, KubeClient } from '../kube/client.ts';
import { ofThisProcess, OwnNamespace } from '../kube/namespace.ts';
import { requireRights } from '../kube/rights.ts';
import type { ProberConfig } from '../probes/protocol.ts';
import { selectProbes } from '../probes/selection.ts';
import type { ProbeDefinition } from '../record/events.ts';
import { asError } from '../util/errors.ts';
import { PodSamples } from './pod-samples.ts';
import { PROBE_IMAGE } from './probe-pod-objects.ts';
import { POD_RIGHTS, ProbePods } from './probe-pods.ts';
import type { ApiAccess } from './watch-access.ts';
import { type Measured, WatchedWrites, WRITE_RIGHTS } from './watched-writes.ts';

export interface InsideRequest {
  readonly writes?: boolean | undefined;
  readonly fromNodes?: boolean | undefined;
  readonly probeImage?: string | undefined;
}

interface Parts {
  readonly client: KubeClient;
  readonly namespace: OwnNamespace;
  readonly writes: WatchedWrites | undefined;
  readonly pods: ProbePods | undefined;
  readonly image: string;
}

export class InsideCluster {
  /** For the prober on this machine. */
  readonly definitions: readonly ProbeDefinition[];
  readonly #parts: Parts;
  #samples: PodSamples | undefined;
  /** Nodes without a pod, and why. */
  #missing: readonly string[] = [];

  /**
   * Creates nothing.
   * @throws EnvironmentError if the user may not do this, or the cluster has no node for a pod
   */
  static async plan(
    request: InsideRequest,
    access: ApiAccess,
    topology: Description,
  ): Promise<InsideCluster> {
    const { client } = access;
    const namespace = new OwnNamespace(client, ofThisProcess('watch'));
    if (request.writes) await requireRights(client, '--writes', WRITE_RIGHTS);
    if (request.fromNodes) await requireRights(client, '--from-nodes', POD_RIGHTS);
    const pods = request.fromNodes ? await ProbePods.plan(client, topology) : undefined;
    const writes = request.writes ? new WatchedWrites(client, namespace) : undefined;
    const { url, serverName } = access.server;
    const series = writes ? selectProbes({ topology }, { only: ['api-write'] }) : [];
    const definitions = series.map((one) => {
      return { ...one, url: `${url}${writes?.collection ?? ''}`, serverName, loginExpires: true as const };
    });
    const { probeImage: image = PROBE_IMAGE } = request;
    return new InsideCluster({ client, namespace, writes, pods, image }, definitions);
  }

  private constructor(parts: Parts, definitions: readonly ProbeDefinition[]) {
    this.#parts = parts;
    this.definitions = definitions;
  }

  /** For the probers in pods. */
  get inPods(): readonly ProbeDefinition[] {
    return this.#parts.pods?.definitions ?? [];
  }

  get ledger(): ProberConfig['ledger'] {
    return this.#parts.writes?.ledger;
  }

  /** Of the writes, if they are measured and limits judge the watch. */
  get checks(): readonly string[] {
    return this.#parts.writes ? ['acknowledged-writes-kept'] : [];
  }

  /** Resolves when everything runs. @throws HoldfastError; then something may have to be removed */
  async open(): Promise<void> {
    const { writes, pods, namespace, image } = this.#parts;
    if (!writes && !pods) return;
    await namespace.create();
    this.#missing = (await pods?.create(namespace.name, image)) ?? [];
  }

  begin(measured: Measured): void {
    const { journal, clock } = measured;
    const { writes, pods, namespace, client: api } = this.#parts;
    writes?.begin(measured);
    for (const text of this.#missing) {
      journal.append({ type: 'note', atMs: clock.now(), text: `not measured from ${text}` });
    }
    const definitions = this.inPods;
    if (pods) this.#samples = new PodSamples({ api, namespace: namespace.name, definitions, journal, clock });
  }

  renew(client: ClientIdentity): void {
    this.#parts.client.identity = client;
  }

  /** After the last sample of the prober. */
  async end(): Promise<void> {
    await Promise.all([this.#parts.writes?.end(), this.#samples?.end()]);
  }

  /** Idempotent. @returns why something is left, if it is */
  async remove(): Promise<string | undefined> {
    const { writes, pods, namespace } = this.#parts;
    pods?.stop();
    if (!writes && !pods) return undefined;
    return namespace.remove().then(
      () => undefined,
      (thrown: unknown) => asError(thrown).message,
    );
  }
}
