// Writes a drawn scenario as a user would, so that `holdfast run <file>` repeats it.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { stringify } from 'yaml';
import { faultHeadline } from '../../../harness/scenario/safety/preview.ts';
import type { Drawn, DrawnFault } from './draw.ts';

/** "freeze on master2 for 20 s; after 5 s also power-off on node1" */
export function describeDrawn({ first, forS, second }: Drawn): string {
  const headline = ({ fault, target, params }: DrawnFault): string => faultHeadline(fault, [target], params);
  return `${headline(first)} for ${forS} s${second ? `; after ${second.afterS} s also ${headline(second)}` : ''}`;
}

/** @returns the path of the file */
export function writeScenario(drawn: Drawn, folder: string, name: string): string {
  const path = join(folder, `${name}.scenario.yaml`);
  writeFileSync(path, textOf(drawn));
  return path;
}

function textOf(drawn: Drawn): string {
  const { first, forS, second } = drawn;
  const hypothesis = `The cluster keeps its promises during ${describeDrawn(drawn)}.`;
  const { afterS, ...declared } = second ?? {};
  const overlap = afterS !== undefined && { meanwhile: [{ ...declared, after: `${afterS}s` }] };
  return stringify({ hypothesis, faults: [{ ...first, for: `${forS}s`, ...overlap }] });
}
