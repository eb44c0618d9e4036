#!/usr/bin/env node
// The holdfast command: installs missing packages and compiles changed sources, then runs harness/cli/main.ts in this same process.
import { NoCacheError } from './cache.mjs';
import { compiled } from './compile.mjs';
import { prepare, quit } from './npm.mjs';

await prepare();
if (process.env.HOLDFAST_DEBUG === '1') process.setSourceMapsEnabled(true);
const cli = await compiled('cli').catch((thrown) => {
  if (thrown instanceof NoCacheError) quit(`${thrown.message}\n→ ${thrown.hint}`);
  throw thrown;
});
await import(cli);
