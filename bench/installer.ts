// npm run bench:installer
// Measures what holdfast adds to an installer on blank hosts whose downloads are cached, and the gateway's memory during a download of 1 GB.
import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync, truncateSync, writeFileSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { runResultSchema } from '../harness/judge/result/result.ts';
import { runInterruptibly } from '../harness/util/processes/interruptible.ts';
import { TerminalProgress } from '../harness/util/terminal-progress.ts';
import { labOf, startSites } from '../test/night/installers/sites.ts';
import type { Internet } from '../test/support/internet/internet.ts';
import { holdfast, ROOT } from './checkouts.ts';

const LARGE_FILE = 'get.helm.sh/large';
const LARGE_LAB = `os: debian:12
hosts: [{ name: a, address: 10.10.60.11 }]
provision:
  - curl -fsSo /dev/null https://dl.k8s.io/release/stable.txt && sleep 3
  - curl -fsSo /dev/null https://${LARGE_FILE} && sleep 2
`;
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

/** The gateway has a process on this machine and one in the lab. */
function gatewayProcesses(): readonly string[] {
  const pattern = '^(holdfast-gateway|node .*/etc/holdfast/gateway/)';
  return execFileSync('pgrep', ['--full', pattern], { encoding: 'utf8' }).trim().split('\n');
}

function megabytesOf(pids: readonly string[], field: 'VmRSS' | 'VmHWM'): number {
  const read = (pid: string): number =>
    Number(new RegExp(`${field}:\\s*(\\d+)`).exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]);
  return pids.reduce((sum, pid) => sum + read(pid), 0) / 1000;
}

async function measureMemory(internet: Internet, signal: AbortSignal): Promise<void> {
  internet.publish(LARGE_FILE, '');
  truncateSync(internet.pathOf(LARGE_FILE), 1e9);
  mkdirSync(join(folder, 'large'));
  writeFileSync(join(folder, 'large/lab.yaml'), LARGE_LAB);
  let [before, peak] = [0, 0];
  let timer: NodeJS.Timeout | undefined;
  internet.onRequest = ({ url }) => {
    if (!url.endsWith(LARGE_FILE)) return;
    const pids = gatewayProcesses();
    // This resets the peak, which the start of a process has set.
    for (const pid of pids) writeFileSync(`/proc/${pid}/clear_refs`, '5');
    before = megabytesOf(pids, 'VmRSS');
    timer = setInterval(() => {
      try {
        peak = Math.max(peak, megabytesOf(pids, 'VmHWM') || 0);
      } catch {
        clearInterval(timer);
      }
    }, 200);
  };
  // The commands leave no cluster.
  const words = [
    'run',
    '--topology',
    join(folder, 'large/lab.yaml'),
    '--json',
    '--reports',
    join(folder, 'reports'),
  ];
  const answer = await holdfast(ROOT, words, {
    signal,
    acceptExitCodes: [3],
    env: { HOLDFAST_DOWNLOAD_CACHE: join(folder, 'downloads') },
  });
  clearInterval(timer);
  if (!answer.includes('left no cluster')) throw new Error(answer);
  console.log(
    `a download of 1 GB adds ${(peak - before).toFixed(0)} MB to the gateway's ${before.toFixed(0)} MB`,
  );
}

async function measure(signal: AbortSignal): Promise<void> {
  const internet = await startSites();
  try {
    await measureMemory(internet, signal);
    if (!(await measureBuild(signal))) await measureBuild(signal);
  } finally {
    await internet.close();
  }
}

await runInterruptibly(new TerminalProgress({ plain: true }), (signal) =>
  measure(signal).finally(() => rm(folder, { recursive: true, force: true })),
);
process.exit();
