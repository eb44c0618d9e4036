// npm run bench:gateway
// Measures how long five hosts take to pull a cached image, against a registry inside the lab, and the gateway's memory for a file of 1 GB.
import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync, truncateSync, writeFileSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { stringify } from 'yaml';
import { runInterruptibly } from '../harness/util/processes/interruptible.ts';
import { TerminalProgress } from '../harness/util/terminal-progress.ts';
import { startSites } from '../test/night/installers/sites.ts';
import type { Internet } from '../test/support/internet/internet.ts';
import { holdfast, ROOT } from './checkouts.ts';

const LARGE_FILE = 'get.helm.sh/large';
const IMAGE_NAME = 'kube-apiserver:compressed';
const IMAGE = `registry.k8s.io/${IMAGE_NAME}`;
const HOSTS = ['a', 'b', 'c', 'd', 'e'].map((name, index) => ({ name, address: `10.10.60.${11 + index}` }));
const ROUNDS = 5;
/** Prints a line such as "gateway 1234" for each round, in milliseconds. The first pull fills the cache. */
const PULL_SCRIPT = `apt-get -qq install --no-install-recommends docker-registry > /dev/null
printf 'version: 0.1\\nstorage: { filesystem: { rootdirectory: /var/tmp } }\\nhttp: { addr: ":5000" }\\n' > registry.yaml
docker-registry serve registry.yaml > /dev/null 2>&1 &
inside=$(hostname -i):5000/image:1
each() {
  local jobs=()
  for host in ${HOSTS.map(({ name }) => name).join(' ')}; do ssh -o ControlMaster=auto -o ControlPath=/tmp/%h -o ControlPersist=60 $host "$1" > /dev/null 2>&1 & jobs+=($!); done
  for job in "\${jobs[@]}"; do wait "$job"; done
}
pull() {
  each 'ctr images rm --sync $(ctr images ls -q)'
  from=$(date +%s%3N)
  each "ctr images pull $2"
  echo "$1 $(($(date +%s%3N) - from))"
}
each 'apt-get -qq install --no-install-recommends containerd; systemctl start containerd; ctr images pull ${IMAGE}'
ssh a "ctr images push --plain-http $inside ${IMAGE}" > /dev/null
for round in $(seq ${ROUNDS}); do pull gateway ${IMAGE}; pull inside "--plain-http $inside"; done`;

const folder = await mkdtemp(join(tmpdir(), 'holdfast-gateway-'));

/** Runs commands that leave no cluster, and returns their output. */
async function runCommands(name: string, lab: object, signal: AbortSignal): Promise<string> {
  const topology = join(folder, name, 'lab.yaml');
  mkdirSync(join(folder, name));
  writeFileSync(topology, stringify({ os: 'debian:12', ...lab }));
  const answer = await holdfast(
    ROOT,
    ['run', '--topology', topology, '--json', '--reports', join(folder, 'reports')],
    {
      signal,
      acceptExitCodes: [3],
      env: { HOLDFAST_DOWNLOAD_CACHE: join(folder, 'downloads'), HOLDFAST_PUBLISH_OUTPUT: '1' },
    },
  );
  if (!answer.includes('left no cluster')) throw new Error(answer);
  return readFileSync(join(folder, 'reports/latest/hosts/provision.log'), 'utf8');
}

/** Public registries serve compressed layers, but the stand-in's other images save the time for that. */
async function publishImage(internet: Internet): Promise<void> {
  const layer = join(folder, 'layer.tar.gz');
  writeFileSync(layer, gzipSync(readFileSync(join(internet.folder, 'layers/v1.34.3/kube-apiserver.tar'))));
  await (await internet.registry()).push(IMAGE_NAME, { layer });
}

async function measurePulls(signal: AbortSignal): Promise<void> {
  const output = await runCommands('pulls', { hosts: HOSTS, provision: [PULL_SCRIPT] }, signal);
  const [gateway = NaN, inside = NaN] = ['gateway', 'inside'].map((way) => {
    const times = [...output.matchAll(new RegExp(`^${way} (\\d+)$`, 'gm'))].map(([, ms]) => Number(ms));
    console.log(`five pulls, ${way}: ${times.join(', ')} ms`);
    return times.toSorted((one, other) => one - other)[Math.floor(ROUNDS / 2)];
  });
  console.log(`ratio of the medians: ${(gateway / inside).toFixed(2)}`);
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

/** The file comes once from its site, and once from the cache. */
async function measureMemory(internet: Internet, signal: AbortSignal): Promise<void> {
  internet.publish(LARGE_FILE, '');
  truncateSync(internet.pathOf(LARGE_FILE), 1e9);
  let before = 0;
  let peak = 0;
  internet.onRequest = ({ url }) => {
    const pids = gatewayProcesses();
    if (url.endsWith('/after')) peak = megabytesOf(pids, 'VmHWM');
    if (!url.endsWith('/before')) return;
    // This resets the peak, which the start of a process has set.
    for (const pid of pids) writeFileSync(`/proc/${pid}/clear_refs`, '5');
    before = megabytesOf(pids, 'VmRSS');
  };
  const mark = (name: string): string => `curl -so /dev/null https://get.helm.sh/${name}`;
  const download = `curl -fsSo /dev/null -w '%{time_total} s\\n' https://${LARGE_FILE}`;
  const provision = [
    `${mark('start')}; sleep 3; ${mark('before')}; ${download}; ${download}; ${mark('after')}`,
  ];
  const output = await runCommands('large', { hosts: HOSTS.slice(0, 1), provision }, signal);
  internet.onRequest = undefined;
  console.log(`1 GB from its site, and from the cache: ${output.match(/^\S+ s$/gm)?.join(' and ')}`);
  console.log(`that adds ${(peak - before).toFixed(0)} MB to the gateway's ${before.toFixed(0)} MB`);
}

async function measure(signal: AbortSignal): Promise<void> {
  const internet = await startSites();
  try {
    await measureMemory(internet, signal);
    await publishImage(internet);
    await measurePulls(signal);
  } finally {
    await internet.close();
  }
}

await runInterruptibly(new TerminalProgress({ plain: true }), (signal) =>
  measure(signal).finally(() => rm(folder, { recursive: true, force: true })),
);
process.exit();
