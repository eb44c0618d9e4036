// Collects what the cluster's programs and the user's pods logged during a scenario in which something went wrong.
import { readApplicationLogs } from '../cluster/state/application-logs.ts';
import { type MissingLog, type ProgramLogs, readProgramLogs } from '../cluster/state/program-logs.ts';
import type { Host } from '../hosts/host.ts';
import type { Testbed } from '../hosts/provider.ts';
import {
  linesClosestToKeyEvents,
  collapseRepeatedLines,
  isRelevantLogLine,
} from '../judge/result/log-lines.ts';
import type { ScenarioResult } from '../judge/result/result.ts';
import { type HostClock, MeasuredClocks } from '../measure/clock/host-clocks.ts';
import type { ApplicationLogLine } from '../record/application.ts';
import type { IncompleteLog, LogLine, LogsCollected } from '../record/events.ts';
import type { RunClock } from '../util/clock.ts';
import { asError, CommandError } from '../util/errors.ts';
import { toSingleLine } from '../util/escape.ts';
import { createSecretMasker } from '../util/secrets.ts';
import { formatDuration, truncateMiddle } from '../util/text.ts';
import { withTimeout } from '../util/wait.ts';

/** The maximum amount of log lines that the journal stores for one scenario. */
const MAX_LOGS_PER_SCENARIO = { lines: 400, bytes: 64 * 1024 };
const MAX_APPLICATION_LOGS = { lines: 200, bytes: 48 * 1024 };
const MAX_LOG_LINE_LENGTH = 500;
const LOG_TIME_BEFORE_FAULT_MS = 5_000;
const MAX_LOG_PERIOD_MS = 10 * 60_000;
/** The timeout keeps an unresponsive host from delaying the next scenario. */
const HOST_TIMEOUT_MS = 10_000;

/** The logs of an application also explain an outage that is within its limit. */
export function hasLogsToCollect({
  verdict,
  violations,
  applicationWorkloads,
  probes,
}: ScenarioResult): boolean {
  const hasOwnOutage = probes.some(({ capability, failures }) => capability === 'own' && failures > 0);
  return (
    verdict !== 'pass' || violations !== undefined || (applicationWorkloads !== undefined && hasOwnOutage)
  );
}

/** Collects the logs from shortly before the fault until the cluster had recovered. Reads all hosts in parallel, and never throws. */
export async function collectScenarioLogs(
  testbed: Testbed,
  result: ScenarioResult,
  clock: RunClock,
): Promise<LogsCollected> {
  // The clock offsets are not written to the journal, because the scenario has ended and each log line already includes its offset.
  const clocks = new MeasuredClocks({ journal: { append: () => undefined }, clock });
  const period = logPeriodOf(result);
  const [application, ...found] = await Promise.all([
    collectApplicationLines(testbed, result, { clock, clocks }),
    ...testbed.hosts.map((host) =>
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
  ]);
  // The call is not awaited, because an unresponsive host would delay it.
  clocks.stop().catch(() => undefined);
  const lines = maskAndCollapse(found.flatMap((one) => one.lines));
  return {
    type: 'logs.collected',
    atMs: clock.now(),
    lines: linesClosestToKeyEvents(lines, result, MAX_LOGS_PER_SCENARIO),
    ...(application.lines.length > 0 && { application: application.lines }),
    missing: [...found, application].flatMap(({ missing }) => missing),
    incomplete: found.flatMap(({ incomplete }) => incomplete),
  };
}

function maskAndCollapse<Line extends LogLine | ApplicationLogLine>(lines: readonly Line[]): readonly Line[] {
  const withoutSecrets = createSecretMasker();
  return collapseRepeatedLines(lines.toSorted((one, other) => one.atMs - other.atMs)).map((line) => {
    return { ...line, text: truncateMiddle(withoutSecrets(line.text), MAX_LOG_LINE_LENGTH) };
  });
}

/** No line is filtered out by its text, because holdfast does not know the messages of the user's programs. */
async function collectApplicationLines(
  { hosts }: Testbed,
  result: ScenarioResult,
  { clock, clocks }: LogClocks,
): Promise<{ readonly lines: readonly ApplicationLogLine[]; readonly missing: readonly string[] }> {
  const { applicationWorkloads: workloads } = result;
  if (!workloads) return { lines: [], missing: [] };
  const { faultMs, toMs } = logPeriodOf(result);
  const fromMs = faultMs - LOG_TIME_BEFORE_FAULT_MS;
  const missing: string[] = [];
  const read = async (host: Host): Promise<readonly ApplicationLogLine[]> => {
    const period = { from: secondsAgo(fromMs, clock), to: secondsAgo(toMs, clock) };
    const [hostClock, lines] = await Promise.all([
      clocks.of(host),
      readApplicationLogs(host, workloads, period),
    ]);
    return lines
      .map(({ epochMs, ...line }) => ({
        atMs: hostClock.fromEpochMs(epochMs).atMs,
        host: host.name,
        ...line,
      }))
      .filter(({ atMs }) => atMs >= fromMs && atMs <= toMs);
  };
  const found = await Promise.all(
    hosts.map((host) =>
      withTimeout('reading them', HOST_TIMEOUT_MS, read(host)).catch((thrown: unknown) => {
        missing.push(`${host.name}, the logs of your pods: ${shortErrorReason(thrown)}`);
        return [];
      }),
    ),
  );
  return {
    lines: linesClosestToKeyEvents(maskAndCollapse(found.flat()), result, MAX_APPLICATION_LOGS),
    missing,
  };
}

interface LogClocks {
  readonly clock: RunClock;
  readonly clocks: MeasuredClocks;
}

function secondsAgo(atMs: number, clock: RunClock): number {
  return Math.max(0, clock.now() - atMs) / 1000;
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
  { clock, clocks }: LogClocks,
): Promise<HostLogLines> {
  const fromMs = faultMs - LOG_TIME_BEFORE_FAULT_MS;
  const [hostClock, logs] = await Promise.all([
    clocks.of(host),
    readProgramLogs(host, topology, { from: secondsAgo(fromMs, clock), to: secondsAgo(toMs, clock) }),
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
