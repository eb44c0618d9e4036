// npm run compatibility: runs two scenarios on every minor release that can be had without the download site, and writes the table of
// docs/compatibility.md. The exit code is the highest one of these runs.
import { readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { format, resolveConfig } from 'prettier';
import { PACKAGED_VERSIONS } from '../../harness/images/profiles/packaged.ts';
import { exitCodeOf } from '../../harness/judge/result.ts';
import { run } from '../../harness/run/run.ts';
import { explainError, HoldfastError } from '../../harness/util/errors.ts';
import { interruptible } from '../../harness/util/interruptible.ts';
import { Progress } from '../../harness/util/terminal-progress.ts';
import { newestOfEachMinor, type Tried, withTable } from './table.ts';

const PAGE = fileURLToPath(new URL('../../docs/compatibility.md', import.meta.url));
/** The loss of a program and of a host. */
const SCENARIOS = ['kill-apiserver-on-vip-holder', 'power-off-vip-holder'];
const progress = new Progress({ plain: true });
const note = (text: string): void => progress.note(text);

async function writeTable(signal: AbortSignal): Promise<number> {
  const tried: Tried[] = [];
  const exitCodes: number[] = [];
  for (const version of newestOfEachMinor(PACKAGED_VERSIONS)) {
    const { result } = await run({ scenarios: SCENARIOS, kubernetes: version }, { note, signal });
    signal.throwIfAborted();
    note(`${version}: ${result.verdict}`);
    tried.push({ version, result });
    exitCodes.push(exitCodeOf(result));
  }
  const page = withTable(readFileSync(PAGE, 'utf8'), SCENARIOS, tried);
  writeFileSync(PAGE, await format(page, { ...(await resolveConfig(PAGE)), filepath: PAGE }));
  return Math.max(...exitCodes);
}

process.exitCode = await interruptible(progress, writeTable).catch((thrown: unknown) => {
  if (!(thrown instanceof HoldfastError)) throw thrown;
  note(explainError(thrown));
  return thrown.exitCode;
});
