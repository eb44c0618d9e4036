// The parts of `holdfast watch` that create objects in the cluster: writes and probe pods. They run only if the user asks for them;
// otherwise a watch changes nothing.
import type { KubeClient } from '../../kube/client.ts';
import type { KubeconfigConnection } from '../../kube/login/access.ts';
import { newProcessNamespace, ManagedNamespace } from '../../kube/namespace.ts';
import { requirePermissions } from '../../kube/rights.ts';
import type { Description } from '../../domain/description.ts';
import type { JournalWriter, ProbeDefinition } from '../../record/events.ts';
import type { RunClock } from '../../util/clock.ts';
import { PodSampleCollector } from '../in-pods/pod-samples.ts';
import { PROBE_IMAGE } from '../in-pods/probe-pod-objects.ts';
import { PROBE_POD_PERMISSIONS, ProbePods } from '../in-pods/probe-pods.ts';
import { selectProbes } from '../probes/selection.ts';
import { ledgerRecordsPath } from '../workload/ledger.ts';
import { withKubeconfigLogin } from './api-series.ts';
import { WriteLedger } from './ledger.ts';
import type { Recorder } from './recorder.ts';

export interface InClusterProbeOptions {
  readonly writes?: boolean | undefined;
  readonly fromNodes?: boolean | undefined;
  readonly probeImage?: string | undefined;
}

const WRITE_PROBE_PERMISSIONS = ['create', 'list', 'deletecollection'].map((verb) => ({
  verb,
  resource: 'configmaps',
}));

interface InClusterResources {
  readonly client: KubeClient;
  readonly namespace: ManagedNamespace;
  readonly writes: boolean;
  readonly pods: ProbePods | undefined;
  readonly image: string;
}

export class InClusterProbes {
  /** The write series that the prober on this machine must run. */
  readonly definitions: readonly ProbeDefinition[];
  readonly #resources: InClusterResources;
  /** One message for each node on which no probe pod runs, with the reason. */
  #missing: readonly string[] = [];

  /**
   * Plans the probes without creating anything.
   * @throws EnvironmentError if the user lacks the permissions, or the cluster has no node for a probe pod
   */
  static async plan(
    request: InClusterProbeOptions,
    access: KubeconfigConnection,
    topology: Description,
  ): Promise<InClusterProbes> {
    const { client } = access;
    const namespace = new ManagedNamespace(client, newProcessNamespace('watch'));
    if (request.writes) await requirePermissions(client, '--writes', WRITE_PROBE_PERMISSIONS);
    if (request.fromNodes) await requirePermissions(client, '--from-nodes', PROBE_POD_PERMISSIONS);
    const pods = request.fromNodes ? await ProbePods.plan(client, topology) : undefined;
    const { writes = false, probeImage: image = PROBE_IMAGE } = request;
    const series = writes ? selectProbes({ topology, records: ledgerRecordsPath(namespace.name) }) : [];
    const definitions = series
      .filter(({ capability }) => capability === 'api-write')
      .map((one) => withKubeconfigLogin(one, access.server));
    return new InClusterProbes({ client, namespace, writes, pods, image }, definitions);
  }

  private constructor(parts: InClusterResources, definitions: readonly ProbeDefinition[]) {
    this.#resources = parts;
    this.definitions = definitions;
  }

  /** The series that run in the probe pods. */
  get inPods(): readonly ProbeDefinition[] {
    return this.#resources.pods?.definitions ?? [];
  }

  ledger(clock: RunClock): WriteLedger | undefined {
    const { writes, client: api, namespace } = this.#resources;
    return writes ? new WriteLedger({ api, namespace, clock, isContinuous: true }) : undefined;
  }

  /** The name of the namespace that the watch uses, or undefined if it creates nothing in the cluster. */
  get namespace(): string | undefined {
    const { writes, pods, namespace } = this.#resources;
    return writes || pods ? namespace.name : undefined;
  }

  /** The checks that judge the writes of a watch that has limits. The list is empty if writes are not measured. */
  get checks(): readonly string[] {
    return this.#resources.writes ? ['acknowledged-writes-kept', 'answers-right'] : [];
  }

  /**
   * Creates the namespace and the probe pods, and resolves when they run.
   * @throws HoldfastError, after which `remove` must still be called
   */
  async open(): Promise<void> {
    const { pods, namespace, image } = this.#resources;
    if (!this.namespace) return;
    await namespace.create();
    this.#missing = (await pods?.create(namespace.name, image)) ?? [];
  }

  /** Starts to copy the samples of the probe pods into the journal. */
  record(recorder: Recorder, journal: JournalWriter, clock: RunClock): void {
    const { pods, namespace, client: api } = this.#resources;
    for (const text of this.#missing) {
      journal.append({ type: 'note', atMs: clock.now(), text: `not measured from ${text}` });
    }
    const definitions = this.inPods;
    if (pods)
      recorder.keep(
        'the probes in pods',
        new PodSampleCollector({ api, namespace: namespace.name, definitions, journal, clock }),
      );
  }

  /** Removes everything that was created in the cluster. The call is idempotent. */
  async remove(): Promise<void> {
    this.#resources.pods?.stop();
    if (this.namespace) await this.#resources.namespace.remove();
  }
}
