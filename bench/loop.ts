// npm run bench:loop -- --against bbba80b7 [--runs 3]
// Measures the time from the command to the fault on a kept lab, for this checkout and an earlier commit in turn. The earlier one creates
// the lab, which both can use. Then measures the time from the end of one test to the fault of the next, on one handle of this checkout,
// and the CPU time that each of the two uses during the suite quick.
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { startLab } from '../harness/index.ts';
import { runInterruptibly } from '../harness/util/processes/interruptible.ts';
import { TerminalProgress } from '../harness/util/terminal-progress.ts';
import { sleepFor } from '../harness/util/wait.ts';
import { checkOut, holdfast, KUBERNETES, RELEASE_FLAGS, ROOT } from './checkouts.ts';
import { measureOwnCpu, sum } from './own-cpu.ts';

const SCENARIO = 'kill-kubelet-on-standby';
/** The fault of that scenario. */
const FAULT = {
  fault: 'kill-process',
  target: 'standby',
  params: { process: 'kubelet', stays: true },
} as const;
/** A fixed pace, which holdfast would otherwise choose by the speed of the moment. */
const RUN_FLAGS = [...RELEASE_FLAGS, '--interval', '200ms', '--retries', '0'];
/** After the VIP has moved, the suite would wait up to 30 s for kube-proxy, and so would be longer for the checkout that comes second. */
const SETTLING_MS = 35_000;

const { values } = parseArgs({
  options: { against: { type: 'string', default: 'bbba80b7' }, runs: { type: 'string', default: '3' } },
});
const folder = await mkdtemp(join(tmpdir(), 'holdfast-loop-'));
const checkouts = { [values.against]: join(folder, 'earlier'), 'this checkout': ROOT };

function runScenario(checkout: string, scenario: string, signal: AbortSignal): Promise<string> {
  return holdfast(checkout, ['run', scenario, ...RUN_FLAGS, '--reports', folder], {
    signal,
    acceptExitCodes: [0, 2],
  });
}

/** Reads the journal as text, so that its version does not matter. */
async function secondsToFault(checkout: string, signal: AbortSignal): Promise<number> {
  const commandMs = Date.now();
  await runScenario(checkout, SCENARIO, signal);
  const lines = (await readFile(join(folder, 'latest/journal.jsonl'), 'utf8')).split('\n');
  const event = (type: string): Readonly<Record<string, unknown>> =>
    JSON.parse(lines.find((line) => line.includes(`"type":"${type}"`)) ?? '{}') as Record<string, unknown>;
  const faultMs =
    Date.parse(String(event('run.started')['startedAt'])) + Number(event('fault.injected')['fromMs']);
  if (event('lab.ready')['reused'] !== true || Number.isNaN(faultMs))
    throw new Error(`${checkout} injected no fault into the kept lab`);
  return (faultMs - commandMs) / 1000;
}

/** The first test does not count, because no test has ended before it. */
async function secondsBetweenTests(cluster: string, signal: AbortSignal): Promise<readonly number[]> {
  const lab = await startLab({ cluster, kubernetes: KUBERNETES, reports: folder }, { signal });
  const seconds: number[] = [];
  try {
    for (let round = 0; round <= Number(values.runs); round += 1) {
      const calledMs = Date.now();
      const { startedAt, startedAtMs, faults } = await lab.during({ ...FAULT, signal }, () => undefined);
      seconds.push(
        (Date.parse(startedAt) - startedAtMs + (faults[0]?.injectedAtMs ?? NaN) - calledMs) / 1000,
      );
    }
  } finally {
    await lab.stop();
  }
  return seconds.slice(1);
}

const mean = (some: readonly number[]): number => sum(some) / some.length;

async function compareCpu(signal: AbortSignal, note: (text: string) => void): Promise<void> {
  const totals: number[] = [];
  for (const [name, checkout] of Object.entries(checkouts)) {
    await sleepFor(SETTLING_MS, signal);
    const used = await measureOwnCpu(() => runScenario(checkout, 'quick', signal));
    note(
      `${name}: ${Object.entries(used)
        .map(([part, seconds]) => `${part} ${seconds.toFixed(1)} s`)
        .join(', ')}`,
    );
    totals.push(sum(Object.values(used)));
  }
  const [then = NaN, now = NaN] = totals;
  console.log(
    `CPU time during quick: ${now.toFixed(0)} s, at ${values.against} ${then.toFixed(0)} s; ratio ${(now / then).toFixed(2)}`,
  );
}

async function measure(signal: AbortSignal, note: (text: string) => void): Promise<void> {
  const earlier = join(folder, 'earlier');
  note(`creating a lab with ${values.against}`);
  await checkOut(values.against, earlier);
  const { run } = JSON.parse(await holdfast(earlier, ['up', ...RELEASE_FLAGS, '--json'], { signal })) as {
    run: string;
  };
  try {
    // Compiles the sources.
    await holdfast(ROOT, ['--version'], { signal });
    // The earlier commit has left no facts about its lab, so only the first run here searches for hidden defects.
    note(`this checkout, with the search: ${(await secondsToFault(ROOT, signal)).toFixed(1)} s`);
    const times = new Map(Object.keys(checkouts).map((name) => [name, [] as number[]]));
    for (let round = 1; round <= Number(values.runs); round += 1) {
      for (const [name, checkout] of Object.entries(checkouts)) {
        const seconds = await secondsToFault(checkout, signal);
        times.get(name)?.push(seconds);
        note(`${name}: ${seconds.toFixed(1)} s`);
      }
    }
    const between = await secondsBetweenTests(run, signal);
    for (const seconds of between) note(`between two tests: ${seconds.toFixed(1)} s`);
    const [then = NaN, now = NaN] = [...times.values()].map(mean);
    console.log(
      `from the command to the fault: ${now.toFixed(1)} s, at ${values.against} ${then.toFixed(1)} s; ratio ${(now / then).toFixed(2)}`,
    );
    console.log(
      `between two tests of one handle: ${mean(between).toFixed(1)} s; ratio ${(mean(between) / then).toFixed(2)}`,
    );
    await compareCpu(signal, note);
  } finally {
    await holdfast(ROOT, ['down', '--cluster', run]);
  }
}

const progress = new TerminalProgress({ plain: true });
await runInterruptibly(progress, (signal) =>
  measure(signal, (text) => progress.note(text)).finally(() => rm(folder, { recursive: true, force: true })),
);
process.exit();
