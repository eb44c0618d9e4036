// npm run bench:predict: the CPU time of the whole command for 2 and for 500 workers, beside that of its start.
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

const HOLDFAST = fileURLToPath(new URL('../bin/holdfast.mjs', import.meta.url));
const PRINT_CPU =
  "data:text/javascript,process.on('exit',()=>{const{user,system}=process.cpuUsage();console.error(user+system)})";
const ROUNDS = 5;

function cpuMs(words: readonly string[]): number {
  const { status, stderr } = spawnSync(
    process.execPath,
    ['--import', PRINT_CPU, HOLDFAST, 'predict', ...words],
    { encoding: 'utf8' },
  );
  if (status !== 0) throw new Error(stderr);
  return Number(stderr) / 1000;
}

function topologyWith(workers: number, folder: string): string {
  const hosts = Array.from({ length: 3 + workers }, (_, index) => ({
    name: `h${index}`,
    address: `10.1.${Math.floor(index / 200)}.${2 + (index % 200)}`,
    roles: index < 3 ? ['master', 'etcd'] : ['node'],
  }));
  const path = join(folder, `workers-${workers}.yaml`);
  writeFileSync(path, JSON.stringify({ network: '10.1.0.0/16', vip: '10.1.250.10', hosts }));
  return path;
}

const folder = mkdtempSync(join(tmpdir(), 'holdfast-bench-'));
try {
  const subjects = ['--help', topologyWith(2, folder), topologyWith(500, folder)];
  const rounds = Array.from({ length: ROUNDS }, () => subjects.map((subject) => cpuMs([subject])));
  const [start = 0, few = 0, many = 0] = subjects.map(
    (_, index) =>
      rounds.map((round) => round[index] ?? 0).sort((one, other) => one - other)[(ROUNDS - 1) / 2],
  );
  console.log(`start: ${start.toFixed(0)} ms of CPU time (median of ${ROUNDS})`);
  console.log(`five hosts: ${(few - start).toFixed(0)} ms beyond the start (at most 1000)`);
  console.log(`500 workers: ${(many / few).toFixed(2)} times as long as two (at most 2)`);
  if (few - start >= 1000 || many > 2 * few) process.exitCode = 1;
} finally {
  rmSync(folder, { recursive: true });
}
