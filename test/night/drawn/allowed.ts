// Draws scenarios until the preview on the running cluster allows them.
import { rmSync } from 'node:fs';
import { whyScenarioCannotRun } from '../../../harness/run/possible-scenarios.ts';
import { HoldfastError } from '../../../harness/util/errors.ts';
import { seededRandom, deriveSeed } from '../../../harness/util/random.ts';
import { type RunningCluster, topologyOf } from './cluster.ts';
import type { Design } from './designs.ts';
import { type Drawn, drawScenario } from './draw.ts';
import { whyNoOverlap } from './overlap.ts';
import { describeDrawn, writeScenario } from './scenario-file.ts';

/** For one scenario. */
const DRAWS = 30;

export interface Allowed {
  /** From 1 to --count. */
  readonly number: number;
  readonly drawn: Drawn;
  /** Of the scenario. */
  readonly name: string;
  readonly file: string;
}

interface Place {
  readonly seed: number;
  readonly design: Design;
  readonly cluster: RunningCluster;
  /** For the files. */
  readonly folder: string;
}

export async function drawAllowed(
  numbers: readonly number[],
  { seed, design, cluster, folder }: Place,
): Promise<readonly Allowed[]> {
  const topology = topologyOf(design);
  const allowed: Allowed[] = [];
  // Each scenario has random numbers of its own, so a larger count only adds scenarios.
  let open = numbers.map((number) => ({
    number,
    random: seededRandom(deriveSeed(seed, `scenario ${number}`)),
  }));
  for (let draws = 0; open.length > 0; draws += 1) {
    if (draws === DRAWS)
      throw new HoldfastError(`${design.name}: the preview refused ${DRAWS} draws in a row`);
    const drawing = open.map(async ({ number, random }): Promise<Allowed> => {
      const [drawn, name] = [await drawScenario(topology, random), `drawn-${seed}-${number}-${draws}`];
      return { number, drawn, name, file: writeScenario(drawn, folder, name) };
    });
    const candidates = await Promise.all(drawing);
    const previews = await cluster.preview(candidates);
    for (const one of candidates) {
      const preview = previews.find(({ scenario }) => scenario === one.name);
      if (!preview) throw new HoldfastError(`the preview lacks ${one.name}`);
      const located = preview.faults.filter((fault) => 'preview' in fault);
      const refusal = whyScenarioCannotRun(preview) ?? whyNoOverlap(located, topology);
      if (refusal === undefined) allowed.push(one);
      else {
        console.log(`drawing again, because ${describeDrawn(one.drawn)} is refused: ${refusal}`);
        rmSync(one.file);
      }
    }
    open = open.filter(({ number }) => allowed.every((one) => one.number !== number));
  }
  return allowed.toSorted((one, other) => one.number - other.number);
}
