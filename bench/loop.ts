// npm run bench:loop -- --against 6468805d [--runs 3]
// Measures the time from the command to the fault on a kept lab, for this checkout and an earlier commit in turn. The earlier one creates
// the lab, which both can use.
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { runInterruptibly } from '../harness/util/processes/interruptible.ts';
import { TerminalProgress } from '../harness/util/terminal-progress.ts';
import { checkOut, holdfast, ROOT } from './checkouts.ts';

const SCENARIO = 'kill-kubelet-on-standby';
const RELEASE = ['--kubernetes', 'v1.34.3'];

const { values } = parseArgs({
  options: { against: { type: 'string', default: '6468805d' }, runs: { type: 'string', default: '3' } },
});
const folder = await mkdtemp(join(tmpdir(), 'holdfast-loop-'));
const checkouts = { [values.against]: join(folder, 'earlier'), 'this checkout': ROOT };

/** Reads the journal as text, so that its version does not matter. */
async function secondsToFault(checkout: string, signal: AbortSignal): Promise<number> {
  const commandMs = Date.now();
  await holdfast(checkout, ['run', SCENARIO, ...RELEASE, '--retries', '0', '--reports', folder], {
    signal,
    acceptExitCodes: [0, 2],
  });
  const lines = (await readFile(join(folder, 'latest/journal.jsonl'), 'utf8')).split('\n');
  const event = (type: string): Readonly<Record<string, unknown>> =>
    JSON.parse(lines.find((line) => line.includes(`"type":"${type}"`)) ?? '{}') as Record<string, unknown>;
  const faultMs =
    Date.parse(String(event('run.started')['startedAt'])) + Number(event('fault.injected')['fromMs']);
  if (event('lab.ready')['reused'] !== true || Number.isNaN(faultMs))
    throw new Error(`${checkout} injected no fault into the kept lab`);
  return (faultMs - commandMs) / 1000;
}

async function measure(signal: AbortSignal, note: (text: string) => void): Promise<void> {
  const earlier = join(folder, 'earlier');
  note(`creating a lab with ${values.against}`);
  await checkOut(values.against, earlier);
  const { run } = JSON.parse(await holdfast(earlier, ['up', ...RELEASE, '--json'], { signal })) as {
    run: string;
  };
  try {
    // Compiles the sources.
    await holdfast(ROOT, ['--version'], { signal });
    const times = new Map(Object.keys(checkouts).map((name) => [name, [] as number[]]));
    for (let round = 1; round <= Number(values.runs); round += 1) {
      for (const [name, checkout] of Object.entries(checkouts)) {
        const seconds = await secondsToFault(checkout, signal);
        times.get(name)?.push(seconds);
        note(`${name}: ${seconds.toFixed(1)} s`);
      }
    }
    const [then = NaN, now = NaN] = [...times.values()].map(
      (some) => some.reduce((sum, one) => sum + one, 0) / some.length,
    );
    console.log(
      `mean: ${now.toFixed(1)} s, at ${values.against} ${then.toFixed(1)} s; ratio ${(now / then).toFixed(2)}`,
    );
  } finally {
    await holdfast(ROOT, ['down', '--cluster', run]);
  }
}

const progress = new TerminalProgress({ plain: true });
await runInterruptibly(progress, (signal) =>
  measure(signal, (text) => progress.note(text)).finally(() => rm(folder, { recursive: true, force: true })),
);
process.exit();
