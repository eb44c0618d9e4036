// npm run bench:installer
// Measures what holdfast adds to an installer on blank hosts whose downloads are cached.
import { readFileSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { runResultSchema } from '../harness/judge/result/result.ts';
import { runInterruptibly } from '../harness/util/processes/interruptible.ts';
import { TerminalProgress } from '../harness/util/terminal-progress.ts';
import { labOf, startSites } from '../test/night/installers/sites.ts';
import { holdfast, ROOT } from './checkouts.ts';

const folder = await mkdtemp(join(tmpdir(), 'holdfast-installer-'));

/** Returns whether the cache had every package and image. */
async function measureBuild(signal: AbortSignal): Promise<boolean> {
  const words = [
    'run',
    'kill-apiserver',
    '--fresh',
    '--topology',
    labOf('kubeadm'),
    '--json',
    '--reports',
    join(folder, 'reports'),
  ];
  const { provision } = runResultSchema.parse(JSON.parse(await holdfast(ROOT, words, { signal })));
  const secondsOf = (pattern: RegExp): readonly number[] =>
    provision?.steps.flatMap(({ name, ms }) => (pattern.test(name) ? ms / 1000 : [])) ?? [];
  const commands = secondsOf(/provision\[/).reduce((sum, seconds) => sum + seconds, 0);
  const boot = Math.max(...secondsOf(/: host /));
  const total = (provision?.totalMs ?? NaN) / 1000;
  const times = `${total.toFixed(0)} s; the commands ${commands.toFixed(0)} s, the boot ${boot.toFixed(0)} s`;
  const record = readFileSync(join(folder, 'reports/latest/hosts/downloads.jsonl'), 'utf8');
  // A redirect is requested again in each build.
  const isCached = !/(\.deb|\/blobs\/[\w:]+)","outcome":"downloaded","status":200/.test(record);
  console.log(
    `${isCached ? 'cached' : 'first'} build: ${times}; ratio ${(total / (commands + boot)).toFixed(2)}`,
  );
  for (const { name, ms } of provision?.steps ?? [])
    if (!/provision\[|: host /.test(name)) console.log(`  ${name}: ${(ms / 1000).toFixed(1)} s`);
  return isCached;
}

async function measure(signal: AbortSignal): Promise<void> {
  const internet = await startSites();
  try {
    if (!(await measureBuild(signal))) await measureBuild(signal);
  } finally {
    await internet.close();
  }
}

await runInterruptibly(new TerminalProgress({ plain: true }), (signal) =>
  measure(signal).finally(() => rm(folder, { recursive: true, force: true })),
);
process.exit();
