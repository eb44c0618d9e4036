// The part drawn of the night; by itself: npx tsx test/drawn/main.ts --seed n --count n. Runs random scenarios on healthy clusters,
// and counts the usable verdicts. Every other scenario stays in reports/tests/drawn, with its journal. Exit code 1 if there is one.
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { withEngine } from '../../harness/run/labs/prepare-images.ts';
import { EXIT_CODES, HoldfastError } from '../../harness/util/errors.ts';
import { seededRandom, seedFor } from '../../harness/util/random.ts';
import { formatDuration } from '../../harness/util/text.ts';
import { keptFolder } from '../support/kept-folder.ts';
import { runProgram } from '../support/program.ts';
import { wholeNumber } from '../support/whole-number.ts';
import { RunningCluster, topologyOf, UnhealthyError } from './cluster.ts';
import { type Design, DESIGNS, scenariosOn } from './designs.ts';
import { drawScenario } from './draw.ts';
import { describeDrawn, writeScenario } from './scenario-file.ts';
import { outcomeOf, predictionOf, whyUnusable } from './usable.ts';

/** Draws for one scenario, until the preview allows one. */
const DRAWS = 30;

interface Request {
  readonly seed: number;
  /** For the scenarios that stay. */
  readonly kept: string;
  /** For the keys of attached clusters, which must not stay. */
  readonly temporary: string;
  readonly signal: AbortSignal;
}

interface Tried {
  readonly isUsable: boolean;
  /** A single apiserver or etcd member behaved otherwise than predicted: a defect of the model, not of the cluster. */
  readonly isMispredicted: boolean;
}

/** @throws UnhealthyError before anything is injected */
async function tryScenario(
  number: number,
  design: Design,
  cluster: RunningCluster,
  { seed, kept }: Request,
): Promise<Tried> {
  const startedMs = performance.now();
  const name = `${number}-${design.name}`;
  const folder = join(kept, name);
  // Each scenario has random numbers of its own, so a larger count only adds scenarios.
  const [topology, random] = [topologyOf(design), seededRandom(seedFor(seed, `scenario ${number}`))];
  mkdirSync(folder, { recursive: true });
  for (let draws = 0; draws < DRAWS; draws += 1) {
    const drawn = await drawScenario(topology, random);
    const file = writeScenario(drawn, folder, `drawn-${seed}-${number}-${draws}`);
    const refusal = await cluster.whyNot(file, topology);
    if (refusal !== undefined) {
      console.log(`${name}: drawing again, because ${describeDrawn(drawn)} is refused: ${refusal}`);
      rmSync(file);
      continue;
    }
    console.log(`${name}: ${describeDrawn(drawn)}`);
    const result = await cluster.run(file, folder);
    const problems = typeof result === 'string' ? [result] : whyUnusable(result, design.causes);
    if (typeof result !== 'string')
      console.log(
        `  predicted: ${predictionOf(result)}\n  happened:  ${outcomeOf(result).join('\n             ')}`,
      );
    const took = formatDuration(performance.now() - startedMs);
    const mispredicted = typeof result === 'string' ? [] : (result.mispredicted ?? []);
    const tried = { isUsable: problems.length === 0, isMispredicted: mispredicted.length > 0 };
    for (const sentence of mispredicted) console.log(`  DEFECT OF THE MODEL: ${sentence}`);
    console.log(tried.isUsable ? `  usable (${took})` : `  NOT USABLE: ${problems.join('; ')} (${took})`);
    if (tried.isUsable && !tried.isMispredicted) rmSync(folder, { recursive: true });
    else {
      console.log(`  journal:   ${join(folder, 'latest/journal.jsonl')}`);
      console.log(`  again:     holdfast run ${file} ${cluster.flags.join(' ')}`);
    }
    return tried;
  }
  throw new HoldfastError(`${name}: the preview refused ${DRAWS} drawn scenarios in a row`);
}

/** One cluster serves all scenarios of a design, unless one of them leaves it unhealthy. */
async function tryDesign(design: Design, numbers: readonly number[], request: Request): Promise<Tried[]> {
  const create = (): Promise<RunningCluster> => {
    console.log(`creating a cluster: ${design.name}`);
    return RunningCluster.create(design, request.temporary, request.signal);
  };
  let cluster: RunningCluster | undefined = await create();
  const tried: Tried[] = [];
  try {
    for (const number of numbers) {
      try {
        tried.push(await tryScenario(number, design, cluster, request));
      } catch (thrown) {
        if (!(thrown instanceof UnhealthyError)) throw thrown;
        console.log(`${design.name} needs a new cluster: ${thrown.message}`);
        await cluster.remove();
        cluster = undefined;
        cluster = await create();
        tried.push(await tryScenario(number, design, cluster, request));
      }
    }
    return tried;
  } finally {
    await cluster?.remove();
  }
}

await runProgram(async ({ signal }) => {
  const { values } = parseArgs({
    options: { seed: { type: 'string', default: '1' }, count: { type: 'string', default: '20' } },
  });
  const [seed, count] = [wholeNumber('--seed', values.seed), wholeNumber('--count', values.count, 1)];
  const [kept, temporary] = [keptFolder(`drawn/${seed}`), mkdtempSync(join(tmpdir(), 'holdfast-drawn-'))];
  const tried: Tried[] = [];
  try {
    await withEngine(async () => {
      for (const design of DESIGNS) {
        const own = scenariosOn(design, seed, count);
        if (own.length > 0) tried.push(...(await tryDesign(design, own, { seed, kept, temporary, signal })));
      }
    });
  } finally {
    rmSync(temporary, { recursive: true });
  }
  const usable = tried.filter(({ isUsable }) => isUsable).length;
  console.log(`defects of the model: ${tried.filter(({ isMispredicted }) => isMispredicted).length}`);
  console.log(`${usable} of ${count} verdicts are usable (--seed ${seed} --count ${count})`);
  return usable === count ? EXIT_CODES.pass : EXIT_CODES.fail;
});
