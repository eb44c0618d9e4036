// npm run bench:peers [-- --markdown] [--repeats 3]
// Compares how holdfast's prober and other clients measure the same outages, on the loopback interface. Takes about three minutes.
import { spawnSync } from 'node:child_process';
import { monitorEventLoopDelay } from 'node:perf_hooks';
import { parseArgs } from 'node:util';
import { ALWAYS_MERGED_PAUSE_MS } from '../harness/record/failure-groups.ts';
import { explainError } from '../harness/util/errors.ts';
import { runInterruptibly } from '../harness/util/processes/interruptible.ts';
import { seededRandom } from '../harness/util/random.ts';
import { TerminalProgress } from '../harness/util/terminal-progress.ts';
import { markdownTable } from '../harness/util/text.ts';
import { sleepFor } from '../harness/util/wait.ts';
import type { ReferenceScript } from '../test/support/probes/reference-server-program.ts';
import { durationOf } from '../test/support/probes/reference-server.ts';
import { planOutages } from '../test/support/probes/truth-plan.ts';
import { judgeOutages, type TrueOutage } from '../test/support/probes/truth.ts';
import { missingPrograms, type Observation, withClients } from './peers-clients.ts';
import { percent } from './prober-demands.ts';
import { cpuSecondsIn } from './prober-load.ts';
import { atPlace, type Place } from './prober-place.ts';
import { table } from './prober-tables.ts';
import { percentile, watch } from './prober-watch.ts';

const SEED = 1;
const KINDS = ['refused', 'hanging', 'reset', 'status'] as const;
const REPEATED_LENGTHS_MS = [50, 150, 300, 700, 1500, 3200];
const LONG_LENGTH_MS = 10_000;
/** The default of `holdfast run`. */
const CADENCE = { intervalMs: 100, timeoutMs: 1000 } as const;
/** The slowest client needs this long to notice a recovery: a timeout of 3 s and a pause of 2 s. */
const RECOVERY_MS = 5000;
/** Time for programs to start and end, and for requests to time out. */
const ALLOWANCE_MS = 120_000;
/** Longer stalls delay the requests of the clients, so the results are not comparable. */
const STALL_MAX_MS = 100;
const HEAD = ['client', 'missed', 'invented', 'length error, median', 'worst', 'CPU'];

function scriptWith(repeats: number): ReferenceScript {
  const random = seededRandom(SEED);
  const lengthsMs = [...Array.from({ length: repeats }, () => REPEATED_LENGTHS_MS).flat(), LONG_LENGTH_MS];
  const listeners = KINDS.map((kind) => ({
    name: kind,
    protocol: 'http' as const,
    outages: planOutages(
      {
        kind,
        // Multiples of an interval would make its client look more precise than it is.
        lengthsMs: lengthsMs.map((lengthMs) => lengthMs * (0.9 + 0.2 * random())),
        intervalMs: CADENCE.intervalMs,
        recoveryMs: RECOVERY_MS,
        leadMs: RECOVERY_MS,
      },
      random,
    ),
  }));
  return { listeners, slowMs: 0, maxDurationMs: durationOf({ listeners }) + ALLOWANCE_MS };
}

type Rows = readonly (readonly string[])[];

async function measure(
  repeats: number,
  place: Place,
  progress: TerminalProgress,
  signal: AbortSignal,
): Promise<Rows> {
  const script = scriptWith(repeats);
  const series = KINDS.map(
    (name) => ({ name, listener: name, kind: 'http', connection: 'new', ...CADENCE }) as const,
  );
  const { watched, result } = await watch({ place, script, series, signal }, ({ server, clock }) => {
    const startMs = clock.now();
    const targets = new Map([...server.ports].map(([name, port]) => [name, `http://127.0.0.1:${port}/`]));
    return withClients({ targets, clock, signal }, async () => {
      progress.note(`outages for ${Math.round(durationOf(script) / 1000)} s`);
      const stalls = monitorEventLoopDelay();
      stalls.enable();
      const truths = await server.perform(clock);
      await sleepFor(RECOVERY_MS, signal);
      const cpuSeconds = cpuSecondsIn(await place.proberStat());
      return { truths, cpuSeconds, stallMs: stalls.max / 1e6, elapsedMs: clock.now() - startMs };
    });
  });
  const { truths, cpuSeconds, stallMs, elapsedMs } = result.result;
  if (stallMs > STALL_MAX_MS) {
    progress.note(
      `not comparable: the machine was busy (stall of ${stallMs.toFixed(0)} ms); repeat when it is idle`,
    );
  }
  const holdfast = { name: 'holdfast, every 0.1 s', samples: watched.samples, cpuSeconds };
  return [holdfast, ...result.observations].map((seen) => row(seen, truths, elapsedMs));
}

/** For all clients, an outage lasts from the start of the first failed request to that of the next good one. */
function row(
  { name, samples, cpuSeconds }: Observation,
  truths: readonly TrueOutage[],
  elapsedMs: number,
): readonly string[] {
  if (!samples) return [name, 'not installed', ...HEAD.slice(2).map(() => '')];
  const judged = KINDS.map((kind) =>
    judgeOutages(
      samples.filter(({ probe }) => probe === kind),
      truths.filter(({ series }) => series === kind),
      { intervalMs: CADENCE.intervalMs, mergeGapMs: ALWAYS_MERGED_PAUSE_MS, kept: false },
    ),
  );
  const errorsMs = judged
    .flatMap(({ seen }) => seen)
    .map(({ truth: { begin, end }, reported: { startMs, endMs = Infinity } }) =>
      Math.abs(endMs - startMs - (end.toMs - begin.toMs)),
    )
    .sort((one, other) => one - other);
  const error = (share: number): string =>
    errorsMs.length === 0 ? '–' : `${(percentile(errorsMs, share) / 1000).toFixed(2)} s`;
  return [
    name,
    `${judged.flatMap(({ missed }) => missed).length} of ${truths.length}`,
    String(judged.flatMap(({ invented }) => invented).length),
    error(0.5),
    error(1),
    cpuSeconds === undefined ? '–' : percent((cpuSeconds * 1000) / elapsedMs),
  ];
}

const progress = new TerminalProgress({ plain: true });
try {
  const { values } = parseArgs({
    options: { markdown: { type: 'boolean' }, repeats: { type: 'string', default: '3' } },
  });
  // The prober uses this policy if permitted, so the other clients and the server get it too.
  spawnSync('chrt', ['--all-tasks', '--rr', '--pid', '1', String(process.pid)]);
  const missing = missingPrograms();
  if (missing.length > 0)
    progress.note(`not installed; to include them: apt-get install ${missing.join(' ')}`);
  const rows = await runInterruptibly(progress, (signal) =>
    atPlace({ withoutCluster: true, progress, signal }, (place) =>
      measure(Number(values.repeats), place, progress, signal),
    ),
  );
  process.stdout.write(`${values.markdown ? markdownTable(HEAD, rows) : table(HEAD, rows)}\n`);
} catch (thrown) {
  progress.note(explainError(thrown));
  process.exitCode = 1;
}
