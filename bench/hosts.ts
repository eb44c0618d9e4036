// npm run bench:hosts [-- --rounds 200] [--json]
// Compares the duration of commands on a host through docker exec and through SSH, as root and with sudo, on the same container.
// SSH reaches a real sshd through a proxy command (`docker exec … socat`), whose overhead is included. Prints a table, or with
// --json all durations in milliseconds. Exit code 1 if an SSH command on an open connection exceeds its limit.
import { parseArgs } from 'node:util';
import type { Host } from '../harness/hosts/host.ts';
import { SshConnections } from '../harness/hosts/ssh/connections.ts';
import { SshHost } from '../harness/hosts/ssh/ssh.ts';
import type { SshTarget } from '../harness/hosts/ssh/target.ts';
import { DEFAULT_PROFILE } from '../harness/lab/images/profiles/index.ts';
import { prepareImages, withDockerEngine } from '../harness/run/labs/prepare-images.ts';
import { EXIT_CODES, explainError, HoldfastError, UsageError } from '../harness/util/errors.ts';
import { TerminalProgress } from '../harness/util/terminal-progress.ts';
import { startSshd } from '../test/lab/hosts/sshd-container.ts';
import { table } from './prober-tables.ts';
import { percentile } from './prober-watch.ts';

/** Limit for the median duration of `true` over SSH on an open connection. */
const COMMAND_MS_MAX = 10;
const WARM_UPS = 5;
/** Slow actions, which transfer a mebibyte or run twenty commands, are repeated less often. */
const HEAVY_EVERY = 10;
const AT_ONCE = 20;
const MEBIBYTE = Buffer.alloc(1024 * 1024, 'holdfast');

interface Action {
  readonly name: string;
  readonly isHeavy: boolean;
  perform(host: Host): Promise<unknown>;
}

const ACTIONS: readonly Action[] = [
  { name: 'a command', isHeavy: false, perform: (host) => host.run(['true']) },
  {
    name: `${AT_ONCE} commands at once`,
    isHeavy: true,
    perform: (host) => Promise.all(Array.from({ length: AT_ONCE }, () => host.run(['true']))),
  },
  { name: 'upload of 1 MiB', isHeavy: true, perform: (host) => host.upload('/run/bench', MEBIBYTE) },
  { name: 'download of 1 MiB', isHeavy: true, perform: (host) => host.download('/run/bench') },
  { name: 'a stream, to its first line', isHeavy: true, perform: openStream },
];

async function openStream(host: Host): Promise<unknown> {
  const stream = await host.stream(['sh', '-c', 'echo up; exec cat']);
  await stream.lines[Symbol.asyncIterator]().next();
  return () => stream.close();
}

interface Way {
  readonly name: string;
  readonly host: Host;
}

/** Durations in milliseconds by action and connection type, in the order of measurement. */
type Times = ReadonlyMap<Action, ReadonlyMap<Way, readonly number[]>>;

async function measure(ways: readonly Way[], rounds: number): Promise<Times> {
  const times = new Map(ACTIONS.map((action) => [action, new Map(ways.map((way) => [way, [] as number[]]))]));
  for (let round = -WARM_UPS; round < rounds; round += 1) {
    for (const action of ACTIONS) {
      if (action.isHeavy && round > 0 && round % HEAVY_EVERY !== 0) continue;
      for (const way of turned(ways, round)) {
        const startedAt = performance.now();
        const afterwards = await action.perform(way.host);
        const ms = performance.now() - startedAt;
        if (round >= 0) times.get(action)?.get(way)?.push(ms);
        if (typeof afterwards === 'function') await (afterwards as () => Promise<void>)();
      }
    }
  }
  return times;
}

/** Rotates the order, so that no connection type is always measured first. */
function turned<T>(list: readonly T[], by: number): readonly T[] {
  const from = ((by % list.length) + list.length) % list.length;
  return [...list.slice(from), ...list.slice(0, from)];
}

/** Creates a host, runs the work with every connection type to it, and removes the host. */
async function onOneHost<T>(work: (ways: readonly Way[]) => Promise<T>): Promise<T> {
  const sshd = await startSshd();
  const user = await sshd.addUser('bench', { sudoers: 'ALL=(ALL) NOPASSWD: ALL' });
  const ssh = (target: SshTarget): SshHost =>
    new SshHost({ address: '127.0.0.1', connections: new SshConnections(target) });
  const [asRoot, throughSudo] = [ssh(sshd.target), ssh({ ...user, sudo: true })];
  try {
    return await work([
      { name: 'docker exec', host: sshd.inside },
      { name: 'SSH', host: asRoot },
      { name: 'SSH, sudo', host: throughSudo },
    ]);
  } finally {
    asRoot.close();
    throughSudo.close();
    await sshd.dispose();
  }
}

function tableOf(times: Times): string {
  const rows = [...times].flatMap(([action, byWay]) => {
    const [first] = [...byWay.values()];
    const base = medianOf(first ?? []);
    return [...byWay].map(([way, ms], index) => {
      const sorted = ms.toSorted((one, other) => one - other);
      return [
        index === 0 ? action.name : '',
        way.name,
        String(ms.length),
        ...[0.5, 0.9, 0.99].map((share) => percentile(sorted, share).toFixed(1)),
        (medianOf(ms) / base).toFixed(2),
      ];
    });
  });
  return table(['milliseconds', 'by', 'times', 'p50', 'p90', 'p99', 'p50 against docker exec'], rows);
}

function medianOf(ms: readonly number[]): number {
  return percentile(
    ms.toSorted((one, other) => one - other),
    0.5,
  );
}

async function main(): Promise<number> {
  const progress = new TerminalProgress({ plain: true });
  try {
    const { values } = parseArgs({
      options: { rounds: { type: 'string', default: '200' }, json: { type: 'boolean', default: false } },
    });
    const rounds = Number(values.rounds);
    if (!(Number.isInteger(rounds) && rounds >= HEAVY_EVERY)) {
      throw new UsageError(`--rounds takes a number from ${HEAVY_EVERY}, not ${values.rounds}`);
    }
    const times = await withDockerEngine(async () => {
      const phase: TerminalProgress['phase'] = (title, inside) => progress.phase(title, inside);
      await prepareImages(DEFAULT_PROFILE, phase, new AbortController().signal);
      return onOneHost((ways) => measure(ways, rounds));
    });
    return printResult(times, values.json);
  } catch (thrown) {
    progress.note(explainError(thrown));
    return thrown instanceof HoldfastError ? thrown.exitCode : EXIT_CODES.inconclusive;
  }
}

function printResult(times: Times, json: boolean): number {
  const [command] = [...times.values()];
  const [, overSsh] = [...(command?.values() ?? [])];
  const ms = medianOf(overSsh ?? []);
  const isMet = ms <= COMMAND_MS_MAX;
  const demand = `an SSH command on an open connection, p50: ${ms.toFixed(1)} ms (≤ ${COMMAND_MS_MAX} ms: ${isMet ? 'kept' : 'BROKEN'})`;
  (json ? process.stderr : process.stdout).write(`${tableOf(times)}\n\n${demand}\n`);
  if (json) {
    const plain = [...times].map(([action, byWay]) => ({
      action: action.name,
      ms: Object.fromEntries([...byWay].map(([way, list]) => [way.name, list])),
    }));
    process.stdout.write(`${JSON.stringify(plain, null, 2)}\n`);
  }
  return isMet ? EXIT_CODES.pass : EXIT_CODES.fail;
}

process.exitCode = await main();
