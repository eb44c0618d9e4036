// npm run bench:provision [-- --runs 3] [-- --sequential 1]
// Measures the time from existing images to a steady cluster: booted from saved disks, created step by step, and, for comparison,
// one host and one step at a time.
import { parseArgs } from 'node:util';
import { DEFAULT_PROFILE } from '../harness/lab/images/profiles/index.ts';
import { createPersistentLab } from '../harness/run/labs/create.ts';
import { withDockerEngine } from '../harness/run/labs/prepare-images.ts';
import { destroyTestbeds } from '../harness/run/testbeds/destroy.ts';
import { runInterruptibly } from '../harness/util/processes/interruptible.ts';
import type { StepDuration } from '../harness/util/steps.ts';
import { TerminalProgress } from '../harness/util/terminal-progress.ts';

interface Measurement {
  readonly totalMs: number;
  readonly steps: readonly StepDuration[];
}

const WAYS = {
  'saved disks': {},
  'step by step': { fresh: true },
  sequential: { sequential: true },
} as const;
type Way = keyof typeof WAYS;

async function measure(way: Way, signal: AbortSignal): Promise<Measurement> {
  const startedAt = performance.now();
  const { cluster, steps } = await createPersistentLab(
    { profile: DEFAULT_PROFILE.name, ...WAYS[way] },
    { signal },
  );
  const totalMs = performance.now() - startedAt;
  await destroyTestbeds({ cluster });
  return { totalMs, steps };
}

function median(values: readonly number[]): number {
  const sorted = [...values].sort((one, other) => one - other);
  const middle = sorted.length >> 1;
  const upper = sorted[middle] ?? Number.NaN;
  return sorted.length % 2 === 1 ? upper : ((sorted[middle - 1] ?? Number.NaN) + upper) / 2;
}

function seconds(ms: number): string {
  return Number.isNaN(ms) ? '' : `${(ms / 1000).toFixed(1)} s`;
}

function medianOfStep(measurements: readonly Measurement[], name: string): number {
  return median(measurements.map(({ steps }) => steps.find((step) => step.name === name)?.ms ?? Number.NaN));
}

function print(measured: Readonly<Record<Way, readonly Measurement[]>>): void {
  const ways = (Object.keys(WAYS) as Way[]).filter((way) => measured[way].length > 0);
  const names = [
    ...new Set(ways.flatMap((way) => measured[way].flatMap(({ steps }) => steps.map(({ name }) => name)))),
  ];
  const width = Math.max(...names.map((name) => name.length));
  const row = (label: string, cells: readonly string[]): void =>
    console.log([label.padEnd(width), ...cells.map((cell) => cell.padStart(12))].join('  '));
  const totalOf = (way: Way): number => median(measured[way].map(({ totalMs }) => totalMs));
  row('step (median)', ways);
  for (const name of names)
    row(
      name,
      ways.map((way) => seconds(medianOfStep(measured[way], name))),
    );
  row(
    'total',
    ways.map((way) => seconds(totalOf(way))),
  );
  for (const way of ways) {
    const each = measured[way].map(({ totalMs }) => seconds(totalMs)).join(', ');
    console.log(
      `${way}: ${each}; ratio to step by step ${(totalOf(way) / totalOf('step by step')).toFixed(2)}`,
    );
  }
}

const { values } = parseArgs({
  options: { runs: { type: 'string', default: '3' }, sequential: { type: 'string', default: '1' } },
});
const progress = new TerminalProgress({ plain: true });
await runInterruptibly(progress, (signal) =>
  withDockerEngine(async () => {
    const measured: Record<Way, Measurement[]> = { 'saved disks': [], 'step by step': [], sequential: [] };
    // Saves the disks, unless that has been done.
    progress.note('preparation');
    await measure('saved disks', signal);
    for (let run = 1; run <= Math.max(Number(values.runs), Number(values.sequential)); run += 1) {
      for (const way of Object.keys(WAYS) as Way[]) {
        if (run > Number(way === 'sequential' ? values.sequential : values.runs)) continue;
        progress.note(`${way}, run ${run}`);
        measured[way].push(await measure(way, signal));
      }
    }
    print(measured);
  }),
);
process.exit();
