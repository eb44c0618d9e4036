// Creates drawn sets of nodes and workloads on a real control plane, and watches their pods.
import { setTimeout as sleep } from 'node:timers/promises';
import type * as k8s from '@kubernetes/client-node';
import { StandInKubelets } from '../../fixtures/stand-in-kubelets.ts';
import { isPodReady } from '../../../harness/cluster/state/readiness.ts';
import { requestJson } from '../../../harness/kube/calls.ts';
import { lintWithout, type WithoutReport } from '../../../harness/library.ts';
import { HOST } from '../../no-lab/unit/advice/files.ts';
import { type ControlPlane, startControlPlane, startWebhook } from './control-plane.ts';
import { type Backend, type DrawnSet, PRIORITY_CLASS } from './draw.ts';

export const SEED = Number(process.env.HOLDFAST_TEST_SEED ?? 1);
/** Longer than the scheduler's back-off, and than that of a ReplicaSet whose pods were rejected meanwhile. */
export const QUIET_MS = 20_000;
const QUESTIONS_AT_ONCE = 5;

export interface DrawnCluster {
  readonly kubeconfig: string;
  readonly kubelets: StandInKubelets;
  readonly observer: Observer;
  readonly sets: readonly DrawnSet[];
}

/** The ready pods of each workload on nodes that run: "set1/app0" → how many. */
export class Observer {
  ready = new Map<string, number>();
  /** Since `reset`. */
  fewest = new Map<string, number>();
  readonly #alive: ReadonlySet<string>;
  #versions = '';
  #changedMs = performance.now();

  constructor(alive: ReadonlySet<string>) {
    this.#alive = alive;
  }

  see(pods: readonly k8s.V1Pod[]): void {
    const serving = pods.filter(
      (pod) =>
        isPodReady(pod) && !pod.metadata?.deletionTimestamp && this.#alive.has(pod.spec?.nodeName ?? ''),
    );
    const byWorkload = Map.groupBy(
      serving,
      ({ metadata }) => `${metadata?.namespace}/${metadata?.labels?.['app']}`,
    );
    this.ready = new Map([...byWorkload].map(([name, own]) => [name, own.length]));
    for (const [name, fewest] of this.fewest)
      this.fewest.set(name, Math.min(fewest, this.ready.get(name) ?? 0));
    const versions = pods
      .map(({ metadata, spec, status }) => [
        metadata?.uid,
        metadata?.deletionTimestamp,
        spec?.nodeName,
        status?.phase,
      ])
      .join();
    if (versions !== this.#versions) [this.#versions, this.#changedMs] = [versions, performance.now()];
  }

  reset(): void {
    this.fewest = new Map(this.ready);
  }

  async quiet(ms: number): Promise<void> {
    this.#changedMs = performance.now();
    const untilMs = performance.now() + 300_000;
    while (performance.now() - this.#changedMs < ms) {
      if (performance.now() > untilMs) throw new Error('the pods keep changing');
      await sleep(500);
    }
  }
}

/** Runs `work` when the pods of all sets have settled. */
export async function withDrawnCluster<T>(
  names: readonly string[],
  draw: (name: string, backend: Backend) => DrawnSet,
  work: (cluster: DrawnCluster) => Promise<T>,
): Promise<T> {
  const plane = await startControlPlane();
  const kubelets = new StandInKubelets(plane.api);
  const observer = new Observer(kubelets.alive);
  const webhook = await startWebhook(names, (set) => observer.ready.has(`${set}/app0`));
  try {
    const sets = names.map((name) => draw(name, webhook));
    await createSets(plane, kubelets, observer, sets);
    return await work({ kubeconfig: plane.kubeconfig, kubelets, observer, sets });
  } finally {
    await kubelets.stop().finally(plane.stop).finally(webhook.close);
  }
}

async function createSets(
  { api, startControllers }: ControlPlane,
  kubelets: StandInKubelets,
  observer: Observer,
  sets: readonly DrawnSet[],
): Promise<void> {
  await requestJson(api, 'POST', '/apis/scheduling.k8s.io/v1/priorityclasses', {
    metadata: { name: PRIORITY_CLASS },
    value: 1000,
  });
  await Promise.all(
    sets.map(async ({ nodes, manifests }) => {
      for (const [path, object] of manifests) await requestJson(api, 'POST', path, object);
      for (const node of nodes) kubelets.alive.add(node);
    }),
  );
  kubelets.renewEvery(5_000);
  kubelets.runPods(HOST, (pods) => observer.see(pods));
  startControllers();
  await observer.quiet(QUIET_MS);
  for (const { webhook, cordoned } of sets) {
    if (webhook) await requestJson(api, 'POST', ...webhook);
    for (const node of cordoned)
      await requestJson(api, 'PATCH', `/api/v1/nodes/${node}`, { spec: { unschedulable: true } });
  }
  await observer.quiet(5_000);
}

/** Asks about the lost nodes of each set. */
export async function askAboutSets(
  { kubeconfig, sets }: DrawnCluster,
  drain: boolean,
): Promise<readonly WithoutReport[]> {
  const reports: WithoutReport[] = [];
  for (let first = 0; first < sets.length; first += QUESTIONS_AT_ONCE) {
    const some = sets.slice(first, first + QUESTIONS_AT_ONCE);
    reports.push(
      ...(await Promise.all(some.map(({ lost }) => lintWithout({ kubeconfig, without: lost, drain })))),
    );
  }
  return reports;
}
