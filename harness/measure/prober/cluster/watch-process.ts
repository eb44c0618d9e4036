// Runs the cluster watch and the consistency check of API answers in a separate process, because parsing the lists of a large cluster would
// delay samples.
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import type { ClientIdentity } from '../../../kube/client.ts';
import type { ProberConfig, ProberLine } from '../../probes/protocol.ts';
import type { LineWriter } from '../line-writer.ts';
import type { EmitProberEvent } from '../series.ts';
import { parseTlsMaterial } from '../transport/tls-material.ts';
import { checkAnswerConsistency } from './answers.ts';
import { ClusterWatcher } from './cluster-watch.ts';

/** The command-line flag that makes the prober run only the cluster watch. */
export const WATCH_ONLY_FLAG = '--watch-only';
/** This command prefix runs a child with the normal scheduling policy. The prober's real-time policy is meant only for taking samples. */
export const NORMAL_SCHEDULING_ARGV = [
  'sh',
  '-c',
  'chrt --other 0 true 2>/dev/null && exec chrt --other 0 "$@"; exec "$@"',
  'sh',
];
/** A small young generation is enough, because each page of a list is garbage as soon as it is parsed. */
const NODE_OPTIONS = ['--max-semi-space-size=4'];
const RESTART_INTERVAL_MS = 5000;
const EXIT_TIMEOUT_MS = 1000;

export interface RunningClusterWatch {
  /** Replaces the credentials for later requests. */
  renew(client: ClientIdentity): void;
  stop(): Promise<void>;
}

/** Writes the watch's events to the output. */
export function startClusterWatch(first: ProberConfig, output: LineWriter): RunningClusterWatch {
  let config = first;
  const stopping = new AbortController();
  const { signal } = stopping;
  const isStopped = (): boolean => signal.aborted;
  let child = spawnWatchProcess(config, output);
  const keepRunning = async (): Promise<void> => {
    while (!isStopped()) {
      const [exitCode, killedBy] = (await once(child, 'close')) as [number | null, string | null];
      if (isStopped()) return;
      const detail = `the process of the watch ended: ${killedBy ?? `exit code ${exitCode}`}`;
      const closed = { type: 'cluster.watch', host: '', change: 'closed', detail } as const;
      output.write({ t: String(process.hrtime.bigint()), ...closed });
      await sleep(RESTART_INTERVAL_MS, undefined, { signal }).catch(() => undefined);
      if (!isStopped()) child = spawnWatchProcess(config, output);
    }
  };
  const ended = keepRunning();
  return {
    renew: (client) => {
      config = { ...config, client };
      child.stdin?.write(`${JSON.stringify(client)}\n`);
    },
    stop: async () => {
      stopping.abort();
      child.stdin?.end();
      await Promise.race([ended, sleep(EXIT_TIMEOUT_MS, undefined, { ref: false })]);
      child.kill('SIGKILL');
    },
  };
}

function spawnWatchProcess(
  { caPem, client, connect, clusterWatch }: ProberConfig,
  output: LineWriter,
): ChildProcess {
  const [, program = ''] = process.argv;
  const argv = [...NORMAL_SCHEDULING_ARGV, process.execPath, ...NODE_OPTIONS, program, WATCH_ONLY_FLAG];
  const child = spawn(argv[0] as string, argv.slice(1), { stdio: ['pipe', 'pipe', 'inherit'] });
  // A spawn error can be ignored here, because the "close" event reports the failure too.
  child.on('error', () => undefined);
  child.stdin.on('error', () => undefined);
  child.stdin.write(`${JSON.stringify({ caPem, client, connect, clusterWatch })}\n`);
  let rest = '';
  child.stdout.setEncoding('utf8').on('data', (chunk: string) => {
    const end = chunk.lastIndexOf('\n') + 1;
    if (end > 0) output.forward(rest + chunk.slice(0, end));
    rest = end > 0 ? chunk.slice(end) : rest + chunk;
  });
  return child;
}

/** The main function of the cluster watch process. The process exits when its stdin closes. */
export async function runClusterWatchProcess(): Promise<void> {
  const input = createInterface({ input: process.stdin })[Symbol.asyncIterator]();
  const config = JSON.parse(String((await input.next()).value)) as ProberConfig;
  if (!config.clusterWatch) return;
  const tls = parseTlsMaterial(config);
  const emit: EmitProberEvent = (seen, atNs) => {
    const line: ProberLine = { t: String(atNs ?? process.hrtime.bigint()), ...seen };
    process.stdout.write(`${JSON.stringify(line)}\n`);
  };
  const watch = new ClusterWatcher(config.clusterWatch, tls, emit);
  const { answers } = config.clusterWatch;
  const stopping = new AbortController();
  if (answers) void checkAnswerConsistency({ ...config.clusterWatch, answers }, tls, emit, stopping.signal);
  for (let line = await input.next(); !line.done; line = await input.next())
    tls.renew(JSON.parse(line.value) as ClientIdentity);
  stopping.abort();
  await watch.stop();
  process.exit(0);
}
