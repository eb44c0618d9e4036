// Holds the answers of lint --without against what the real scheduler and controller-manager do with drawn nodes and workloads.
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import type { WithoutReport } from '../../../harness/library.ts';
import { deriveSeed } from '../../../harness/util/random.ts';
import { GRACE_S } from './control-plane.ts';
import { drawSet } from './draw.ts';
import {
  askAboutSets,
  type DrawnCluster,
  type Observer,
  QUIET_MS,
  SEED,
  withDrawnCluster,
} from './drawn-cluster.ts';

const [ROUNDS, SETS_PER_ROUND] = [2, 50];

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

async function play(cluster: DrawnCluster): Promise<Judged[]> {
  const { kubelets, observer, sets } = cluster;
  const reports = await askAboutSets(cluster, false);
  const before = observer.ready;
  observer.reset();
  for (const node of sets.flatMap(({ lost }) => lost)) kubelets.alive.delete(node);
  await sleep(1000 * GRACE_S);
  await observer.quiet(QUIET_MS + 10_000);
  return reports.map((report, index) => judge(sets[index]?.name ?? '', report, before, observer));
}

function round(number: number): Promise<Judged[]> {
  const names = Array.from({ length: SETS_PER_ROUND }, (_, index) => `set${number * SETS_PER_ROUND + index}`);
  return withDrawnCluster(names, (name, backend) => drawSet(name, deriveSeed(SEED, name), backend), play);
}

test('of 100 drawn sets, 95 are predicted rightly, and no yes is wrong', async () => {
  const all: Judged[] = [];
  for (let number = 0; number < ROUNDS; number += 1) all.push(...(await round(number)));
  const right = all.filter(({ wrong, unknown }) => wrong.length + unknown.length === 0);
  const answers = [...Map.groupBy(all, ({ answer }) => answer)].map(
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
