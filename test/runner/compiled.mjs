// Compiles holdfast before the tests that start it, which would otherwise all do so at the same time.
import { compiled } from '../../bin/compile.mjs';

export async function setup() {
  await compiled('cli');
}
