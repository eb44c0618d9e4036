// What `import 'holdfast'` loads in a program of its own. Scenarios that the holdfast command runs get harness/index.ts directly.
// Names of exports are static, so they are listed here; test/no-lab/programs/library.test.ts compares them with harness/index.ts.
import { compiled } from './compile.mjs';

export const {
  create,
  destroy,
  heal,
  inject,
  leaderTakeoverMs,
  lintWithout,
  merge,
  nodeGraceMs,
  preview,
  run,
  scenario,
  startLab,
  tryChange,
  watch,
} = await import(await compiled('index'));
