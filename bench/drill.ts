// npm run bench:drill
// Measures what holdfast adds to a runbook's own time, with the drill lose-two of examples/ansible on a lab that is already built.
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { runResultSchema } from '../harness/judge/result/result.ts';
import { runInterruptibly } from '../harness/util/processes/interruptible.ts';
import { TerminalProgress } from '../harness/util/terminal-progress.ts';
import { keepLab } from '../test/support/kept-lab.ts';
import { holdfast, ROOT } from './checkouts.ts';

const EXAMPLE = join(ROOT, 'examples/ansible');
const reports = await mkdtemp(join(tmpdir(), 'holdfast-drill-'));

async function measure(signal: AbortSignal): Promise<void> {
  const lab = await keepLab(join(EXAMPLE, 'lab.yaml'), signal);
  try {
    const startedMs = performance.now();
    const words = ['run', join(EXAMPLE, 'drills/lose-two.scenario.yaml'), ...lab.flags, '--retries', '0'];
    const json = await holdfast(ROOT, [...words, '--json', '--reports', reports], {
      signal,
      onLine: (line) => line.startsWith('[') && console.error(line),
    });
    const seconds = (performance.now() - startedMs) / 1000;
    const commands = runResultSchema
      .parse(JSON.parse(json))
      .scenarios.flatMap(({ drill }) => drill?.commands ?? []);
    const own = commands.reduce((sum, { fromMs, toMs = fromMs }) => sum + toMs - fromMs, 0) / 1000;
    console.log(
      `${seconds.toFixed(0)} s, the runbook ${own.toFixed(0)} s; holdfast adds ${(seconds - own).toFixed(0)} s; ratio ${(seconds / own).toFixed(2)}`,
    );
  } finally {
    await lab.remove();
  }
}

await runInterruptibly(new TerminalProgress({ plain: true }), (signal) =>
  measure(signal).finally(() => rm(reports, { recursive: true, force: true })),
);
process.exit();
