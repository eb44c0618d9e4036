// Holds the answers of lint --without against what the real scheduler and controller-manager do with drawn nodes and workloads.
import { setTimeout as sleep } from 'node:timers/promises';
import type * as k8s from '@kubernetes/client-node';
import { expect, test } from 'vitest';
import { StandInKubelets } from '../fixtures/stand-in-kubelets.ts';
import { isPodReady } from '../../harness/cluster/state/readiness.ts';
import { requestJson } from '../../harness/kube/calls.ts';
import { lintWithout, type WithoutReport } from '../../harness/library.ts';
import { groupBy } from '../../harness/util/grouped.ts';
import { deriveSeed } from '../../harness/util/random.ts';
import { HOST } from '../advice/files.ts';
import { type ControlPlane, GRACE_S, startControlPlane, startWebhook } from './control-plane.ts';
import { type DrawnSet, drawSet, PRIORITY_CLASS } from './draw.ts';

const SEED = Number(process.env.HOLDFAST_TEST_SEED ?? 1);
const [ROUNDS, SETS_PER_ROUND] = [2, 50];
/** Longer than the scheduler's back-off, and than that of a ReplicaSet whose pods were rejected meanwhile. */
const QUIET_MS = 20_000;

/** The ready pods of each workload on nodes that run: "set1/app0" → how many. */
class Observer {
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
    const byWorkload = groupBy(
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

interface Judged {
  readonly set: string;
  readonly answer: WithoutReport['answer'];
  readonly workloads: number;
  readonly isWrongYes: boolean;
  readonly wrong: readonly string[];
  readonly unknown: readonly string[];
}

function judge(
  set: string,
  { answer, workloads }: WithoutReport,
  before: ReadonlyMap<string, number>,
  { ready, fewest }: Observer,
): Judged {
  const own = [...before].filter(([name]) => name.startsWith(`${set}/`));
  const wrong = own.flatMap(([name, had]) => {
    const predicted = workloads.find((one) => one.name === name);
    const [serves, has] = [fewest.get(name) !== 0, ready.get(name) ?? 0];
    const returns = has >= (serves ? had : 1);
    const isRight = predicted
      ? predicted.left > 0 === serves && (predicted.returns ?? returns) === returns
      : serves;
    return isRight
      ? []
      : `${name} had ${had}, then ${fewest.get(name)}, then ${has}; predicted ${JSON.stringify(predicted)}`;
  });
  const unknown = workloads.flatMap(({ name, returns, because }) =>
    returns === undefined ? `${name}: ${because}` : [],
  );
  return {
    set,
    answer,
    workloads: workloads.length,
    isWrongYes: answer === 'yes' && own.some(([name]) => fewest.get(name) === 0),
    wrong,
    unknown: answer === 'cannot tell' ? [...unknown, `${set}: cannot tell`] : unknown,
  };
}

async function play(
  { api, kubeconfig, startControllers }: ControlPlane,
  kubelets: StandInKubelets,
  sets: readonly DrawnSet[],
): Promise<Judged[]> {
  const observer = new Observer(kubelets.alive);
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

  const reports: WithoutReport[] = [];
  for (let first = 0; first < sets.length; first += 5)
    reports.push(
      ...(await Promise.all(
        sets.slice(first, first + 5).map(({ lost }) => lintWithout({ kubeconfig, without: lost })),
      )),
    );
  const before = observer.ready;
  observer.reset();
  for (const node of sets.flatMap(({ lost }) => lost)) kubelets.alive.delete(node);
  await sleep(1000 * GRACE_S);
  await observer.quiet(QUIET_MS + 10_000);
  return reports.map((report, index) => judge(sets[index]?.name ?? '', report, before, observer));
}

async function round(number: number): Promise<Judged[]> {
  const names = Array.from({ length: SETS_PER_ROUND }, (_, index) => `set${number * SETS_PER_ROUND + index}`);
  const [plane, webhook] = await Promise.all([startControlPlane(), startWebhook(names)]);
  const kubelets = new StandInKubelets(plane.api);
  try {
    return await play(
      plane,
      kubelets,
      names.map((name) => drawSet(name, deriveSeed(SEED, name), webhook)),
    );
  } finally {
    await kubelets.stop().finally(plane.stop).finally(webhook.close);
  }
}

test('of 100 drawn sets, 95 are predicted rightly, and no yes is wrong', async () => {
  const all: Judged[] = [];
  for (let number = 0; number < ROUNDS; number += 1) all.push(...(await round(number)));
  const right = all.filter(({ wrong, unknown }) => wrong.length + unknown.length === 0);
  const answers = [...groupBy(all, ({ answer }) => answer)].map(
    ([answer, same]) => `${same.length} ${answer}`,
  );
  const hit = all.reduce((sum, { workloads }) => sum + workloads, 0);
  const lines = all.flatMap(({ wrong, unknown }) => [
    ...wrong.map((text) => `wrong: ${text}`),
    ...unknown.map((text) => `unknown: ${text}`),
  ]);
  console.log(
    [
      ...lines,
      `seed ${SEED}: ${right.length} of ${all.length} right; ${hit} workloads lost pods; ${answers.join(', ')}`,
    ].join('\n'),
  );
  expect(all.filter(({ isWrongYes }) => isWrongYes)).toEqual([]);
  expect(all.filter(({ answer }) => answer === 'yes').length).toBeGreaterThan(10);
  expect(right.length).toBeGreaterThanOrEqual(95);
});
