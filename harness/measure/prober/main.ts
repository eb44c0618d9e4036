// The prober is a client on the lab network that sends requests at fixed intervals and prints the results. It runs on the observer as a
// single file without dependencies (Node ≥ 18), and exits when its stdin closes.
import { once } from 'node:events';
import { constants, setPriority } from 'node:os';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import type { ClientIdentity } from '../../kube/client.ts';
import type { ProbesStopped } from '../../record/events.ts';
import { formatVerdictTime } from '../../util/text.ts';
import type { ScenarioBoundaryMark, ProberConfig } from '../probes/protocol.ts';
import { WATCH_ONLY_FLAG, runClusterWatchProcess } from './cluster/watch-process.ts';
import { LineWriter } from './line-writer.ts';
import { startProbing } from './probe.ts';

/** How long the prober waits at exit for its last lines to be written, in case the output is not being read. */
const LAST_LINES_TIMEOUT_MS = 1000;

async function main(): Promise<void> {
  raisePriority();
  const stopping = new AbortController();
  const stop = (reason: string, ordered = false): void => stopping.abort({ reason, ordered });
  process.once('SIGTERM', () => stop('SIGTERM'));

  const input = createInterface({ input: process.stdin })[Symbol.asyncIterator]();
  const config = JSON.parse(String((await input.next()).value)) as ProberConfig;
  const { maxDurationMs } = config;
  const limit = setTimeout(
    () => stop(`maximum duration of ${formatVerdictTime(maxDurationMs)} reached`),
    maxDurationMs,
  );
  const output = new LineWriter(1, () => stop('standard output closed'));
  const probing = await startProbing(config, output);
  const readCommands = async (): Promise<void> => {
    for await (const line of input) {
      const [, order, argument = ''] = /^(\w+) ?(.*)$/.exec(line) ?? [];
      if (order === 'client') probing.renew(JSON.parse(argument) as ClientIdentity);
      else if (order === 'mark') {
        limit.refresh();
        void probing.mark(JSON.parse(argument) as ScenarioBoundaryMark);
      } else stop('stopped by the harness', true);
    }
    stop('standard input closed');
  };
  void readCommands();
  if (!stopping.signal.aborted) await once(stopping.signal, 'abort');
  await probing.stop();
  const end = stopping.signal.reason as Pick<ProbesStopped, 'reason' | 'ordered'>;
  output.write({ t: String(process.hrtime.bigint()), type: 'probes.stopped', ...end });
  await Promise.race([output.end(), sleep(LAST_LINES_TIMEOUT_MS)]);
  // Open handles must not keep this process running.
  process.exit(0);
}

/** Waiting for the CPU would distort the samples. If the priority cannot be raised, the noise measurement shows the effect. */
function raisePriority(): void {
  try {
    setPriority(constants.priority.PRIORITY_HIGHEST);
  } catch {
    // The user may not raise the priority, so the prober runs at normal priority.
  }
}

// Ctrl-C and a hangup also reach this process if holdfast started it on the same terminal. They are ignored, because holdfast decides when
// the prober ends.
for (const signal of ['SIGINT', 'SIGHUP']) process.on(signal, () => undefined);
await (process.argv.includes(WATCH_ONLY_FLAG) ? runClusterWatchProcess() : main());
