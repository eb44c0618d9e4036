// The parts of `holdfast watch` that create objects in the cluster: writes and probe pods. They run only if the user asks for them;
// otherwise a watch changes nothing.
import type { KubeClient } from '../../kube/client.ts';
import type { ApiAccess } from '../../kube/login/access.ts';
import { ofThisProcess, OwnNamespace } from '../../kube/namespace.ts';
import { requireRights } from '../../kube/rights.ts';
import type { Description } from '../../domain/description.ts';
import type { JournalWriter, ProbeDefinition } from '../../record/events.ts';
import type { RunClock } from '../../util/clock.ts';
import { PodSamples } from '../in-pods/pod-samples.ts';
import { PROBE_IMAGE } from '../in-pods/probe-pod-objects.ts';
import { POD_RIGHTS, ProbePods } from '../in-pods/probe-pods.ts';
import { selectProbes } from '../probes/selection.ts';
import { recordsIn } from '../workload/ledger.ts';
import { withLogin } from './api-series.ts';
import { Ledger } from './ledger.ts';
import type { Recorder } from './recorder.ts';

export interface InsideRequest {
  readonly writes?: boolean | undefined;
  readonly fromNodes?: boolean | undefined;
  readonly probeImage?: string | undefined;
}

const WRITE_RIGHTS = ['create', 'list', 'deletecollection'].map((verb) => ({ verb, resource: 'configmaps' }));

interface Parts {
  readonly client: KubeClient;
  readonly namespace: OwnNamespace;
  readonly writes: boolean;
  readonly pods: ProbePods | undefined;
  readonly image: string;
}

export class InsideCluster {
  /** The write series that the prober on this machine must run. */
  readonly definitions: readonly ProbeDefinition[];
  readonly #parts: Parts;
  /** One message for each node on which no probe pod runs, with the reason. */
  #missing: readonly string[] = [];

  /**
   * Plans the probes without creating anything.
   * @throws EnvironmentError if the user lacks the permissions, or the cluster has no node for a probe pod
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
    const { writes = false, probeImage: image = PROBE_IMAGE } = request;
    const series = writes ? selectProbes({ topology, records: recordsIn(namespace.name) }) : [];
    const definitions = series
      .filter(({ capability }) => capability === 'api-write')
      .map((one) => withLogin(one, access.server));
    return new InsideCluster({ client, namespace, writes, pods, image }, definitions);
  }

  private constructor(parts: Parts, definitions: readonly ProbeDefinition[]) {
    this.#parts = parts;
    this.definitions = definitions;
  }

  /** The series that run in the probe pods. */
  get inPods(): readonly ProbeDefinition[] {
    return this.#parts.pods?.definitions ?? [];
  }

  ledger(clock: RunClock): Ledger | undefined {
    const { writes, client: api, namespace } = this.#parts;
    return writes ? new Ledger({ api, namespace, clock, isContinuous: true }) : undefined;
  }

  /** The name of the namespace that the watch uses, or undefined if it creates nothing in the cluster. */
  get namespace(): string | undefined {
    const { writes, pods, namespace } = this.#parts;
    return writes || pods ? namespace.name : undefined;
  }

  /** The checks that judge the writes of a watch that has limits. The list is empty if writes are not measured. */
  get checks(): readonly string[] {
    return this.#parts.writes ? ['acknowledged-writes-kept', 'answers-right'] : [];
  }

  /**
   * Creates the namespace and the probe pods, and resolves when they run.
   * @throws HoldfastError, after which `remove` must still be called
   */
  async open(): Promise<void> {
    const { pods, namespace, image } = this.#parts;
    if (!this.namespace) return;
    await namespace.create();
    this.#missing = (await pods?.create(namespace.name, image)) ?? [];
  }

  /** Starts to copy the samples of the probe pods into the journal. */
  record(recorder: Recorder, journal: JournalWriter, clock: RunClock): void {
    const { pods, namespace, client: api } = this.#parts;
    for (const text of this.#missing) {
      journal.append({ type: 'note', atMs: clock.now(), text: `not measured from ${text}` });
    }
    const definitions = this.inPods;
    if (pods)
      recorder.keep(
        'the probes in pods',
        new PodSamples({ api, namespace: namespace.name, definitions, journal, clock }),
      );
  }

  /** Removes everything that was created in the cluster. The call is idempotent. */
  async remove(): Promise<void> {
    this.#parts.pods?.stop();
    if (this.namespace) await this.#parts.namespace.remove();
  }
}
