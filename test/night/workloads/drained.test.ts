// Holds the answers of lint --without --drain against kubectl drain, on drawn nodes, workloads and disruption budgets.
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import type { WithoutReport } from '../../../harness/library.ts';
import { deriveSeed } from '../../../harness/util/random.ts';
import { PROGRAMS } from '../remedies/programs.ts';
import { FOLDER } from '../watch/cluster.ts';
import { type Backend, type DrawnSet, drawSet, withDrawnBudgets } from './draw.ts';
import { askAboutSets, type DrawnCluster, QUIET_MS, SEED, withDrawnCluster } from './drawn-cluster.ts';

const SETS = 60;
/** kubectl retries a refused eviction every 5 s, and a budget may let four pods go one after another. */
const DRAIN_TIMEOUT_S = 90;

interface Judged {
  readonly outcome: 'right yes' | 'right no' | 'cannot tell' | 'wrong yes' | 'wrong no';
  readonly text: string;
}

function draw(name: string, backend: Backend): DrawnSet {
  return withDrawnBudgets(
    drawSet(name, deriveSeed(SEED, name), backend),
    deriveSeed(SEED, `budgets of ${name}`),
  );
}

/** Returns whether the drain ended. kubectl cordons all nodes first, and then drains one after another. */
function drain(kubeconfig: string, nodes: readonly string[]): Promise<boolean> {
  const flags = [
    `--kubeconfig=${kubeconfig}`,
    `--cache-dir=${FOLDER}/cache`,
    `--timeout=${DRAIN_TIMEOUT_S}s`,
  ];
  return promisify(execFile)(`${PROGRAMS}/kubectl`, [
    'drain',
    ...nodes,
    '--ignore-daemonsets',
    ...flags,
  ]).then(
    () => true,
    () => false,
  );
}

/**
 * The sets share one cluster, in which some pods never fit, so the gate would wait for ever. The test therefore leaves the recovery out. It
 * also leaves out the verdicts that are a policy and no prediction: about a majority, a lack of room, and a budget that breaks after the drain.
 * @param stopped the workloads that have no ready pod once the drained nodes are down
 */
function judge(set: string, report: WithoutReport, hasEnded: boolean, stopped: readonly string[]): Judged {
  const obstacles = report.obstacles.filter(({ problem }) => problem !== 'not-recovered');
  const text = `${set}: ended: ${hasEnded}; stopped: ${stopped.join()}; ${JSON.stringify([report.costs, obstacles])}`;
  const isHarmless = hasEnded && stopped.length === 0;
  if (obstacles.length + report.costs.length + report.unknown.length === 0)
    return { outcome: isHarmless ? 'right yes' : 'wrong yes', text };
  const certain = obstacles.filter(({ isCertain }) => isCertain);
  if (certain.length + report.costs.length === 0) return { outcome: 'cannot tell', text };
  const isPolicy = certain.some(
    ({ problem, where }) =>
      problem === 'no-room' ||
      problem === 'below-budget' ||
      report.workloads.some(({ name, losesMajority }) => name === where && losesMajority),
  );
  return { outcome: isHarmless && !isPolicy ? 'wrong no' : 'right no', text };
}

async function play(cluster: DrawnCluster): Promise<readonly Judged[]> {
  const { kubeconfig, kubelets, observer, sets } = cluster;
  const reports = await askAboutSets(cluster, true);
  const before = [...observer.ready.keys()];
  const ended = await Promise.all(sets.map(({ lost }) => drain(kubeconfig, lost)));
  await observer.quiet(QUIET_MS);
  for (const node of sets.flatMap(({ lost }) => lost)) kubelets.alive.delete(node);
  await observer.quiet(3_000);
  return reports.map((report, index) => {
    const name = sets[index]?.name ?? '';
    const stopped = before.filter((one) => one.startsWith(`${name}/`) && !observer.ready.has(one));
    return judge(name, report, ended[index] === true, stopped);
  });
}

test('after each yes, the drain ends and every workload runs elsewhere; nine of ten answers are right', async () => {
  const all = await withDrawnCluster(
    Array.from({ length: SETS }, (_, index) => `set${index}`),
    draw,
    play,
  );
  const byOutcome = Map.groupBy(all, ({ outcome }) => outcome);
  const right = all.filter(({ outcome }) => outcome.startsWith('right'));
  console.log(
    [
      ...all.flatMap((one) => (right.includes(one) ? [] : `${one.outcome}: ${one.text}`)),
      `seed ${SEED}: ${[...byOutcome].map(([outcome, same]) => `${same.length} ${outcome}`).join(', ')}`,
    ].join('\n'),
  );
  expect(byOutcome.get('wrong yes')).toBeUndefined();
  expect(byOutcome.get('right yes')?.length).toBeGreaterThan(10);
  expect(right.length).toBeGreaterThanOrEqual(0.9 * SETS);
});
