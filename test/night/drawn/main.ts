// npx tsx test/night/drawn/main.ts --seed n --count n. Runs random scenarios on healthy clusters,
// and counts the usable verdicts. Every other scenario stays in reports/tests/drawn, with the journal of its run. Exit code 1 if there are too many.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { stringify } from 'yaml';
import type { ScenarioResult } from '../../../harness/judge/result/result.ts';
import { withDockerEngine } from '../../../harness/run/labs/prepare-images.ts';
import { EXIT_CODES } from '../../../harness/util/errors.ts';
import { pluralize } from '../../../harness/util/text.ts';
import { keptFolder } from '../../support/kept-folder.ts';
import { runProgram } from '../../support/program.ts';
import { wholeNumber } from '../../support/whole-number.ts';
import { type Allowed, drawAllowed } from './allowed.ts';
import { RunningCluster } from './cluster.ts';
import { acceptedFor, type Design, DESIGNS, overlong, scenariosOn } from './designs.ts';
import { describeDrawn } from './scenario-file.ts';
import {
  isGoodEnough,
  isHeldUp,
  outcomeOf,
  predictionOf,
  type Rated,
  resultOf,
  whyUnusable,
  wrongCauses,
} from './usable.ts';

interface Request {
  readonly seed: number;
  /** For the scenarios that stay. */
  readonly kept: string;
  /** For the keys of attached clusters, which must not stay. */
  readonly temporary: string;
  readonly signal: AbortSignal;
}

interface Tried extends Rated {
  /** A single apiserver or etcd member behaved otherwise than predicted: a defect of the model, not of the cluster. */
  readonly isMispredicted: boolean;
}

/** Prints the prediction and what happened. Keeps the file of an unusable or mispredicted scenario. */
function assess(
  { number, drawn, file }: Allowed,
  result: ScenarioResult | string,
  design: Design,
  flags: readonly string[],
): Tried {
  const again = `  again:     holdfast run ${file} ${flags.join(' ')}`;
  console.log(`${number}-${design.name}: ${describeDrawn(drawn)}`);
  if (typeof result === 'string') {
    console.log(`  NOT USABLE: ${result}\n${again}`);
    return { isUsable: false, hasWrongCause: false, isMispredicted: false };
  }
  const problems = [...whyUnusable(result), ...overlong(design, drawn, result)];
  const { mispredicted = [] } = result;
  console.log(
    `  predicted: ${predictionOf(result)}\n  happened:  ${outcomeOf(result).join('\n             ')}`,
  );
  for (const sentence of mispredicted) console.log(`  DEFECT OF THE MODEL: ${sentence}`);
  console.log(problems.length === 0 ? '  usable' : `  NOT USABLE: ${problems.join('; ')}`);
  if (problems.length + mispredicted.length === 0) rmSync(file);
  else console.log(again);
  const hasWrongCause = wrongCauses(result).length > 0;
  return { isUsable: problems.length === 0, hasWrongCause, isMispredicted: mispredicted.length > 0 };
}

/** One run performs all scenarios of a design. Those that it could not start on a healthy cluster get a new one. */
async function tryDesign(design: Design, numbers: readonly number[], request: Request): Promise<Tried[]> {
  const folder = join(request.kept, design.name);
  mkdirSync(folder);
  const tried: Tried[] = [];
  let open: readonly Allowed[] | undefined;
  while (open?.length !== 0) {
    console.log(`creating a cluster: ${design.name}`);
    const cluster = await RunningCluster.create(design, request.temporary, request.signal);
    try {
      open ??= await drawAllowed(numbers, { seed: request.seed, design, cluster, folder });
      console.log(`running ${pluralize(open.length, 'scenario')}; reports: ${join(folder, 'latest')}`);
      const settings = join(folder, 'holdfast.yaml');
      writeFileSync(
        settings,
        stringify({ accept: open.flatMap(({ name, drawn }) => acceptedFor(design, name, drawn)) }),
      );
      const results = await cluster.run(open, folder, settings);
      const left: Allowed[] = [];
      for (const [index, one] of open.entries()) {
        if (index > 0 && isHeldUp(results, one.name)) left.push(one);
        else tried.push(assess(one, resultOf(results, one.name), design, cluster.flags));
      }
      open = left;
    } finally {
      await cluster.remove();
    }
  }
  if (tried.every(({ isUsable, isMispredicted }) => isUsable && !isMispredicted))
    rmSync(folder, { recursive: true });
  return tried;
}

await runProgram(async ({ signal }) => {
  const { values } = parseArgs({
    options: { seed: { type: 'string', default: '1' }, count: { type: 'string', default: '20' } },
  });
  const [seed, wanted] = [wholeNumber('--seed', values.seed), wholeNumber('--count', values.count, 1)];
  const [kept, temporary] = [keptFolder(`drawn/${seed}`), mkdtempSync(join(tmpdir(), 'holdfast-drawn-'))];
  const tried: Tried[] = [];
  try {
    await withDockerEngine(async () => {
      for (const design of DESIGNS) {
        const own = scenariosOn(design, seed, wanted);
        if (own.length > 0) tried.push(...(await tryDesign(design, own, { seed, kept, temporary, signal })));
      }
    });
  } finally {
    rmSync(temporary, { recursive: true });
  }
  const usable = tried.filter(({ isUsable }) => isUsable).length;
  console.log(`defects of the model: ${tried.filter(({ isMispredicted }) => isMispredicted).length}`);
  console.log(`${usable} of ${wanted} verdicts are usable (--seed ${seed} --count ${wanted})`);
  return isGoodEnough(tried, wanted) ? EXIT_CODES.pass : EXIT_CODES.fail;
});
