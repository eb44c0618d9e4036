// Selects the log lines that matter for an outage, so that a record stays small and a reader finds what happened.
import { isApiClientSeries } from '../../record/live-state.ts';
import type { ApplicationLogLine } from '../../record/application.ts';
import type { LogLine } from '../../record/events.ts';
import type { ScenarioResult } from './result.ts';

/** Matches warning and error levels as klog, zap, logrus, slog, capnslog and HAProxy print them. */
const WARNING_LEVEL_PATTERN =
  /^[WEF] \S+:\d+\]|"level":"(?:warn|error|dpanic|panic|fatal)|\blevel="?(?:warn|error|fatal|panic)|^\W*(?:warn|error|alert|emerg)|(?:^| )[WEC] \| /i;
/** Levels alone are not enough: keepalived prints no level, and client-go logs lost connections at the info level. */
const ERROR_WORD_PATTERN =
  /\b(?:errors?|fail(?:s|ed|ure)?|panic|timed? ?out|refused|unreachable|unhealthy|denied|lost|killed|x509)\b/i;
/** Matches log lines about elections, leases, the VIP, health checks, and programs that start or stop. */
const STATE_CHANGE_PATTERN =
  /\belect|\bleader|\bcandidate\b|\blease\b|\b(?:MASTER|BACKUP|FAULT) STATE|\bVIPs?\b|gratuitous ARPs|effective priority|\badvert|VRRP_Script|now returning|\bis (?:UP|DOWN)\b|Serving securely|shutting down|received signal|Killing container|StartContainer .*success|Node became/i;
/** Matches systemd's messages about units that start, stop or fail. Its other messages are about configuration. */
const SYSTEMD_LIFECYCLE_PATTERN =
  /^systemd: (?:Start|Stop|.*(?:exited|killed|Failed with result|Scheduled restart))/;

/** Whether a log line is an error, a warning, or an event that can start or end an outage. */
export function isRelevantLogLine(text: string): boolean {
  if (text.startsWith('systemd: ')) return SYSTEMD_LIFECYCLE_PATTERN.test(text);
  return WARNING_LEVEL_PATTERN.test(text) || ERROR_WORD_PATTERN.test(text) || STATE_CHANGE_PATTERN.test(text);
}

const REPEATED_LINE_WINDOW_MS = 10_000;
/** How many lines are kept that have the same message but different details, such as the resources that a client cannot watch. */
const MAX_VARIANTS_PER_MESSAGE = 3;

type AnyLogLine = LogLine | ApplicationLogLine;

function sourceOf(line: AnyLogLine): string {
  return 'pod' in line ? `${line.pod} ${line.container}` : `${line.host} ${line.program}`;
}

interface RepeatedLogLine<Line> {
  readonly line: Line;
  readonly details: string;
  times: number;
}

/**
 * Replaces a program's repeated log lines with one line and a count.
 * @param lines log lines in order of time
 */
export function collapseRepeatedLines<Line extends AnyLogLine>(lines: readonly Line[]): readonly Line[] {
  const latest = new Map<string, readonly RepeatedLogLine<Line>[]>();
  const folded = lines.flatMap((line) => {
    const details = maskVariableDetails(line.text);
    const message = logMessageKey(line);
    const variants = (latest.get(message) ?? []).filter(
      (one) => line.atMs - one.line.atMs < REPEATED_LINE_WINDOW_MS,
    );
    const same = variants.find((one) => one.details === details) ?? variants[MAX_VARIANTS_PER_MESSAGE - 1];
    if (same) {
      same.times += 1;
      return [];
    }
    const own = { line, details, times: 1 };
    latest.set(message, [...variants, own]);
    return [own];
  });
  return folded.map(({ line, times }) => (times === 1 ? line : { ...line, times }));
}

/** Returns a key that is the same for all lines of one program that differ only in details. */
export function logMessageKey(line: AnyLogLine): string {
  const { text } = line;
  return [sourceOf(line), STRUCTURED_MESSAGE_PATTERN.exec(text)?.[0] ?? maskVariableDetails(text)].join('\n');
}

/** Matches the message of a klog or zap line. Both formats print details as separate fields. */
const STRUCTURED_MESSAGE_PATTERN = /^[IWEF] \S+\] "(?:\\.|[^"\\])*"|"msg":"(?:\\.|[^"\\])*"/;

/**
 * Masks durations, pointers, channel numbers, long numbers, UUIDs and the names of client-go's watches, which all fail together. Short
 * numbers stay, because they distinguish hosts, ports and Raft terms.
 */
function maskVariableDetails(text: string): string {
  return text.replaceAll(
    /\d+(?:\.\d+)?(?=[mµn]?s\b)|0x[\da-f]+|#\d+|\d{5,}|[\da-f]{8}-[\da-f-]{27}|\b(?:reflector|type)="(?:\\.|[^"\\])*"/g,
    '#',
  );
}

/**
 * Selects the log lines that are closest in time to the scenario's key events. Programs take turns, so that a program that logs an error
 * every millisecond does not crowd out the others.
 * @returns the selected lines in order of time
 */
export function linesClosestToKeyEvents<Line extends AnyLogLine>(
  lines: readonly Line[],
  result: ScenarioResult,
  maxSize: { readonly lines: number; readonly bytes: number },
): readonly Line[] {
  const moments = keyEventTimesMs(result);
  const distanceMs = ({ atMs }: Line): number =>
    Math.min(...moments.map((momentMs) => Math.abs(atMs - momentMs)));
  const ranked = [...Map.groupBy(lines, sourceOf).values()]
    .flatMap((group) =>
      group
        .map((line) => ({ line, distanceMs: distanceMs(line) }))
        .toSorted((one, other) => one.distanceMs - other.distanceMs)
        .map((one, rank) => ({ ...one, rank })),
    )
    .toSorted((one, other) => one.rank - other.rank || one.distanceMs - other.distanceMs);
  let bytes = 0;
  return ranked
    .slice(0, maxSize.lines)
    .map(({ line }) => line)
    .filter((line) => (bytes += Buffer.byteLength(JSON.stringify(line))) <= maxSize.bytes)
    .toSorted((one, other) => one.atMs - other.atMs);
}

/** Returns the times at which faults began and ended, clients lost and regained the API or the application, and the VIP moved. */
function keyEventTimesMs({ startedAtMs, faults, probes, outages, vip }: ScenarioResult): readonly number[] {
  const clients = probes.filter((one) => isApiClientSeries(one) || one.capability === 'own');
  return [
    startedAtMs,
    ...faults.flatMap(({ injectedAtMs, healedAtMs }) => [injectedAtMs ?? [], healedAtMs ?? []].flat()),
    ...outages
      .filter(({ probe }) => clients.some(({ name }) => name === probe))
      .flatMap(({ startMs, endMs }) => [startMs, endMs ?? []].flat()),
    ...vip.moves.map(({ atMs }) => atMs),
  ];
}
