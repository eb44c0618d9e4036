// npm run bench:application -- [--against bbba80b7] [--runs 2]
// Changes one manifest of examples/database, and measures the time from the command `holdfast run` until the manifests are applied. An
// earlier commit and this checkout each get a lab, one after the other. Build the image example/database first.
import { cp, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { runInterruptibly } from '../harness/util/processes/interruptible.ts';
import { TerminalProgress } from '../harness/util/terminal-progress.ts';
import { checkOut, holdfast, ROOT } from './checkouts.ts';

const { values } = parseArgs({
  options: { against: { type: 'string', default: 'bbba80b7' }, runs: { type: 'string', default: '2' } },
});
const folder = await mkdtemp(join(tmpdir(), 'holdfast-application-'));
const LAB = ['--topology', join(folder, 'default.yaml'), '--kubernetes', 'v1.34.3'];
/** The probe of a Service that does not exist ends the run after the installation, with exit code 3. */
const RUN = [
  'run',
  'kill-apiserver',
  ...LAB,
  '--reports',
  folder,
  '--probe',
  'none=http://none.shop.svc/',
  '--verbose',
];
const progress = new TerminalProgress({ plain: true });

async function editDatabase(edit: (text: string) => string): Promise<void> {
  const path = join(folder, 'manifests/db.yaml');
  await writeFile(path, edit(await readFile(path, 'utf8')));
}

async function secondsUntilApplied(checkout: string, signal: AbortSignal): Promise<number> {
  await editDatabase((text) => text.replace(/(?<=timeoutSeconds: )\d+/, (old) => String(Number(old) + 1)));
  const commandMs = performance.now();
  let seconds: number | undefined;
  const onLine = (line: string): void => {
    if (line.includes('manifests applied: done')) seconds = (performance.now() - commandMs) / 1000;
  };
  await holdfast(checkout, RUN, { signal, onLine, acceptExitCodes: [3] });
  if (seconds === undefined) throw new Error(`${checkout} applied no manifest`);
  progress.note(`${seconds.toFixed(1)} s`);
  return seconds;
}

async function meanSeconds(checkout: string, signal: AbortSignal): Promise<number> {
  progress.note(`creating a lab with ${checkout}`);
  try {
    await holdfast(checkout, ['up', ...LAB], { signal });
    let sum = 0;
    for (let round = 1; round <= Number(values.runs); round += 1)
      sum += await secondsUntilApplied(checkout, signal);
    return sum / Number(values.runs);
  } finally {
    await holdfast(checkout, ['down', '--cluster', 'bench-application']);
  }
}

async function measure(signal: AbortSignal): Promise<void> {
  await cp(join(ROOT, 'examples/database'), folder, { recursive: true });
  const topology = await readFile(join(folder, 'default.yaml'), 'utf8');
  await writeFile(join(folder, 'default.yaml'), topology.replace(/^name: .*/m, 'name: bench-application'));
  // bbba80b7 has neither octal numbers nor a StorageClass.
  await editDatabase((text) =>
    text
      .replace('0755', '493')
      .replace(/ {2}volumeClaimTemplates:[^]*?(?=---)/, '        - { name: data, emptyDir: {} }\n'),
  );
  await checkOut(values.against, join(folder, 'earlier'));
  const then = await meanSeconds(join(folder, 'earlier'), signal);
  const now = await meanSeconds(ROOT, signal);
  console.log(
    `mean: ${now.toFixed(1)} s, at ${values.against} ${then.toFixed(1)} s; ratio ${(now / then).toFixed(3)}`,
  );
}

await runInterruptibly(progress, (signal) =>
  measure(signal).finally(() => rm(folder, { recursive: true, force: true })),
);
process.exit();
