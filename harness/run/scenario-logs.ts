// Collects what the cluster's programs logged during a scenario that did not pass.
import { type MissingLog, type ProgramLogs, readProgramLogs } from '../cluster/state/program-logs.ts';
import type { Host } from '../hosts/host.ts';
import type { Testbed } from '../hosts/provider.ts';
import { linesClosestToKeyEvents, collapseRepeatedLines, isRelevantLogLine } from '../judge/log-lines.ts';
import type { ScenarioResult } from '../judge/result.ts';
import { type HostClock, MeasuredClocks } from '../measure/clock/host-clocks.ts';
import type { IncompleteLog, LogLine, LogsCollected } from '../record/events.ts';
import type { RunClock } from '../util/clock.ts';
import { asError, CommandError } from '../util/errors.ts';
import { toSingleLine } from '../util/escape.ts';
import { createSecretMasker } from '../util/secrets.ts';
import { formatDuration, truncateMiddle } from '../util/text.ts';
import { withTimeout } from '../util/wait.ts';

/** The maximum amount of log lines that the journal stores for one scenario. */
const MAX_LOGS_PER_SCENARIO = { lines: 400, bytes: 64 * 1024 };
const MAX_LOG_LINE_LENGTH = 500;
const LOG_TIME_BEFORE_FAULT_MS = 5_000;
const MAX_LOG_PERIOD_MS = 10 * 60_000;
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
  const period = logPeriodOf(result);
  const found = await Promise.all(
    testbed.hosts.map((host) =>
      withTimeout(
        'reading its logs',
        HOST_TIMEOUT_MS,
        readHostLogLines(host, testbed, period, { clock, clocks }),
      ).catch((thrown: unknown): HostLogLines => ({
        lines: [],
        incomplete: [],
        missing: [`${host.name}: ${shortErrorReason(thrown)}`],
      })),
    ),
  );
  // The call is not awaited, because an unresponsive host would delay it.
  clocks.stop().catch(() => undefined);
  const all = found.flatMap((one) => one.lines).toSorted((one, other) => one.atMs - other.atMs);
  const withoutSecrets = createSecretMasker();
  const lines = collapseRepeatedLines(all).map((line) => {
    return { ...line, text: truncateMiddle(withoutSecrets(line.text), MAX_LOG_LINE_LENGTH) };
  });
  return {
    type: 'logs.collected',
    atMs: clock.now(),
    lines: linesClosestToKeyEvents(lines, result, MAX_LOGS_PER_SCENARIO),
    missing: found.flatMap(({ missing }) => missing),
    incomplete: found.flatMap(({ incomplete }) => incomplete),
  };
}

/** Leaves the failed command out of the message, because the command is a long script. */
function shortErrorReason(thrown: unknown): string {
  if (!(thrown instanceof CommandError)) return toSingleLine(asError(thrown).message);
  const { reason, exitCode, stderr } = thrown.failure;
  return toSingleLine(reason ?? `exit code ${exitCode ?? 'unknown'} ${stderr}`);
}

interface HostLogLines {
  /** These lines are not masked yet, and may contain secrets. */
  readonly lines: readonly LogLine[];
  readonly missing: readonly string[];
  readonly incomplete: readonly IncompleteLog[];
}

interface LogPeriod {
  /** The time of the injection, or the start of the scenario if it has no fault. */
  readonly faultMs: number;
  readonly toMs: number;
}

/** Starts the period at the last fault before the first failed check, because some scenarios inject faults for hours. */
function logPeriodOf({
  checks,
  faults,
  startedAtMs,
  recoveredAtMs,
  finishedAtMs,
}: ScenarioResult): LogPeriod {
  const broken = checks.flatMap(({ moment }) => moment?.fromMs ?? []);
  const injections = faults.flatMap(({ injectedAtMs }) => injectedAtMs ?? []);
  const [first = startedAtMs] = injections;
  const faultMs = injections.findLast((atMs) => broken.length > 0 && atMs <= Math.min(...broken)) ?? first;
  const endMs = recoveredAtMs ?? finishedAtMs ?? Infinity;
  return { faultMs, toMs: Math.min(endMs, faultMs + MAX_LOG_PERIOD_MS) };
}

async function readHostLogLines(
  host: Host,
  { descriptor: { topology } }: Testbed,
  { faultMs, toMs }: LogPeriod,
  { clock, clocks }: { readonly clock: RunClock; readonly clocks: MeasuredClocks },
): Promise<HostLogLines> {
  const fromMs = faultMs - LOG_TIME_BEFORE_FAULT_MS;
  const agoS = (atMs: number): number => Math.max(0, clock.now() - atMs) / 1000;
  const [hostClock, logs] = await Promise.all([
    clocks.of(host),
    readProgramLogs(host, topology, { from: agoS(fromMs), to: agoS(toMs) }),
  ]);
  const lines = logs.lines
    .filter(({ text }) => isRelevantLogLine(text))
    .map(({ program, epochMs, text }): LogLine => {
      return { ...hostClock.fromEpochMs(epochMs), host: host.name, program, text };
    })
    .filter(({ atMs }) => atMs >= fromMs && atMs <= toMs);
  const missing = findMissingLogs(logs, hostClock, faultMs);
  return {
    lines,
    missing: missing.map(({ log, reason }) => `${host.name}, ${log}: ${reason}`),
    incomplete: missing.map(({ log }) => ({ host: host.name, log })),
  };
}

/**
 * Lists the logs that are missing or begin after the fault. kubelet deletes the log of a container that was replaced twice, and some hosts
 * lose their systemd journal when they are switched off.
 */
function findMissingLogs(
  { begins, missing }: ProgramLogs,
  hostClock: HostClock,
  faultMs: number,
): readonly MissingLog[] {
  return [
    ...missing,
    ...[...begins].flatMap(([log, epochMs]) => {
      const lateMs = hostClock.fromEpochMs(epochMs).atMs - faultMs;
      return lateMs <= 0
        ? []
        : [{ log, reason: `no lines before ${formatDuration(lateMs)} after the fault` }];
    }),
  ];
}
