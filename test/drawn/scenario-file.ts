// Writes a drawn scenario as a user would, so that `holdfast run <file>` repeats it.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { stringify } from 'yaml';
import { faultHeadline } from '../../harness/scenario/safety/preview.ts';
import type { Drawn, DrawnFault } from './draw.ts';

/** For injecting and healing, as in YAML scenarios. */
const SPARE_MS = 210_000;

/** "freeze on master2 for 20 s; after 5 s also power-off on node1" */
export function describeDrawn({ first, forS, second }: Drawn): string {
  const headline = ({ fault, target, params }: DrawnFault): string => faultHeadline(fault, [target], params);
  return `${headline(first)} for ${forS} s${second ? `; after ${second.afterS} s also ${headline(second)}` : ''}`;
}

/** @returns the path of the file */
export function writeScenario(drawn: Drawn, folder: string, name: string): string {
  const path = join(folder, `${name}.scenario.${drawn.second ? 'ts' : 'yaml'}`);
  writeFileSync(path, textOf(drawn));
  return path;
}

function textOf(drawn: Drawn): string {
  const { first, forS, second } = drawn;
  const hypothesis = `The cluster keeps its promises during ${describeDrawn(drawn)}.`;
  if (!second) return stringify({ hypothesis, faults: [{ ...first, for: `${forS}s` }] });
  // Faults in YAML cannot overlap.
  const { afterS, ...declared } = second;
  return `import { scenario } from 'holdfast';

export default scenario({
  hypothesis: ${JSON.stringify(hypothesis)},
  faults: {
    first: ${JSON.stringify(first)},
    second: ${JSON.stringify(declared)},
  },
  bodyTimeoutMs: ${forS * 1000 + SPARE_MS},
  async body({ inject, observe }) {
    await inject('first');
    await observe(${afterS * 1000});
    await inject('second');
    await observe(${(forS - afterS) * 1000});
  },
});
`;
}
