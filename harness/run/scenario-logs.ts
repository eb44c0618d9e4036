// Collects what the cluster's programs logged during a scenario that did not pass.
import { type ProgramLogs, readProgramLogs } from '../cluster/state/program-logs.ts';
import type { Host } from '../hosts/host.ts';
import type { Testbed } from '../hosts/provider.ts';
import { closestLines, foldRepeated, isTelling } from '../judge/log-lines.ts';
import type { ScenarioResult } from '../judge/result.ts';
import { type HostClock, MeasuredClocks } from '../measure/clock/host-clocks.ts';
import type { LogLine, LogsCollected } from '../record/events.ts';
import type { RunClock } from '../util/clock.ts';
import { asError, CommandError } from '../util/errors.ts';
import { oneLine } from '../util/escape.ts';
import { secretMask } from '../util/secrets.ts';
import { formatDuration, shortened } from '../util/text.ts';
import { withTimeout } from '../util/wait.ts';

/** The maximum amount of log lines that the journal stores for one scenario. */
const MOST = { lines: 400, bytes: 64 * 1024 };
const TEXT_MAX = 500;
const LEAD_MS = 5_000;
const PERIOD_MAX_MS = 10 * 60_000;
/** The timeout keeps an unresponsive host from delaying the next scenario. */
const HOST_TIMEOUT_MS = 10_000;

/** Collects the logs from shortly before the fault until the cluster had recovered. Reads all hosts in parallel, and never throws. */
export async function collectScenarioLogs(
  testbed: Testbed,
  result: ScenarioResult,
  clock: RunClock,
): Promise<LogsCollected> {
  // The clock offsets are not written to the journal, because the scenario has ended and each log line already includes its offset.
  const clocks = new MeasuredClocks({ journal: { append: () => undefined }, clock });
  const period = periodOf(result);
  const found = await Promise.all(
    testbed.hosts.map((host) =>
      withTimeout(
        'reading its logs',
        HOST_TIMEOUT_MS,
        linesOf(host, testbed, period, { clock, clocks }),
      ).catch((thrown: unknown): FoundLines => ({
        lines: [],
        missing: [`${host.name}: ${reasonOf(thrown)}`],
      })),
    ),
  );
  // The call is not awaited, because an unresponsive host would delay it.
  clocks.stop().catch(() => undefined);
  const all = found.flatMap((one) => one.lines).toSorted((one, other) => one.atMs - other.atMs);
  const withoutSecrets = secretMask();
  const lines = foldRepeated(all).map((line) => {
    return { ...line, text: shortened(withoutSecrets(line.text), TEXT_MAX) };
  });
  return {
    type: 'logs.collected',
    atMs: clock.now(),
    lines: closestLines(lines, result, MOST),
    missing: found.flatMap(({ missing }) => missing),
  };
}

/** Leaves the failed command out of the message, because the command is a long script. */
function reasonOf(thrown: unknown): string {
  if (!(thrown instanceof CommandError)) return oneLine(asError(thrown).message);
  const { reason, exitCode, stderr } = thrown.failure;
  return oneLine(reason ?? `exit code ${exitCode ?? 'unknown'} ${stderr}`);
}

interface FoundLines {
  /** These lines are not masked yet, and may contain secrets. */
  readonly lines: readonly LogLine[];
  readonly missing: readonly string[];
}

interface Period {
  /** The time of the injection, or the start of the scenario if it has no fault. */
  readonly faultMs: number;
  readonly toMs: number;
}

/** Starts the period at the last fault before the first failed check, because some scenarios inject faults for hours. */
function periodOf({ checks, faults, startedAtMs, recoveredAtMs, finishedAtMs }: ScenarioResult): Period {
  const broken = checks.flatMap(({ moment }) => moment?.fromMs ?? []);
  const injections = faults.flatMap(({ injectedAtMs }) => injectedAtMs ?? []);
  const [first = startedAtMs] = injections;
  const faultMs = injections.findLast((atMs) => broken.length > 0 && atMs <= Math.min(...broken)) ?? first;
  const endMs = recoveredAtMs ?? finishedAtMs ?? Infinity;
  return { faultMs, toMs: Math.min(endMs, faultMs + PERIOD_MAX_MS) };
}

async function linesOf(
  host: Host,
  { descriptor: { topology } }: Testbed,
  { faultMs, toMs }: Period,
  { clock, clocks }: { readonly clock: RunClock; readonly clocks: MeasuredClocks },
): Promise<FoundLines> {
  const fromMs = faultMs - LEAD_MS;
  const agoS = (atMs: number): number => Math.max(0, clock.now() - atMs) / 1000;
  const [hostClock, logs] = await Promise.all([
    clocks.of(host),
    readProgramLogs(host, topology, { from: agoS(fromMs), to: agoS(toMs) }),
  ]);
  const lines = logs.lines
    .filter(({ text }) => isTelling(text))
    .map(({ program, epochMs, text }): LogLine => {
      return { ...hostClock.fromEpochMs(epochMs), host: host.name, program, text };
    })
    .filter(({ atMs }) => atMs >= fromMs && atMs <= toMs);
  return { lines, missing: missingFrom(host, logs, hostClock, faultMs) };
}

/**
 * Lists the logs that are missing or begin after the fault. kubelet deletes the log of a container that was replaced twice, and some hosts
 * lose their systemd journal when they are switched off.
 */
function missingFrom(
  { name }: Host,
  { begins, missing }: ProgramLogs,
  hostClock: HostClock,
  faultMs: number,
): readonly string[] {
  return [
    ...missing.map((text) => `${name}, ${text}`),
    ...[...begins].flatMap(([log, epochMs]) => {
      const lateMs = hostClock.fromEpochMs(epochMs).atMs - faultMs;
      return lateMs <= 0
        ? []
        : [`${name}, ${log}: no lines before ${formatDuration(lateMs)} after the fault`];
    }),
  ];
}
