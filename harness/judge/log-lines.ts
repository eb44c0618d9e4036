// Selects the log lines that matter for an outage, so that a record stays small and a reader finds what happened.
import { isApiClient } from '../record/live-state.ts';
import type { LogLine } from '../record/events.ts';
import { groupedBy } from '../util/grouped.ts';
import type { ScenarioResult } from './result.ts';

/** Matches warning and error levels as klog, zap, logrus, slog, capnslog and HAProxy print them. */
const BAD_LEVEL =
  /^[WEF] \S+:\d+\]|"level":"(?:warn|error|dpanic|panic|fatal)|\blevel="?(?:warn|error|fatal|panic)|^\W*(?:warn|error|alert|emerg)|(?:^| )[WEC] \| /i;
/** Levels alone are not enough: keepalived prints no level, and client-go logs lost connections at the info level. */
const BAD_NEWS =
  /\b(?:errors?|fail(?:s|ed|ure)?|panic|timed? ?out|refused|unreachable|unhealthy|denied|lost|killed|x509)\b/i;
/** Matches log lines about elections, leases, the VIP, health checks, and programs that start or stop. */
const TURNING_POINT =
  /\belect|\bleader|\bcandidate\b|\blease\b|\b(?:MASTER|BACKUP|FAULT) STATE|\bVIPs?\b|gratuitous ARPs|effective priority|\badvert|VRRP_Script|now returning|\bis (?:UP|DOWN)\b|Serving securely|shutting down|received signal|Killing container|StartContainer .*success|Node became/i;
/** Matches systemd's messages about units that start, stop or fail. Its other messages are about configuration. */
const SYSTEMD = /^systemd: (?:Start|Stop|.*(?:exited|killed|Failed with result|Scheduled restart))/;

/** Whether a log line is an error, a warning, or an event that can start or end an outage. */
export function isTelling(text: string): boolean {
  if (text.startsWith('systemd: ')) return SYSTEMD.test(text);
  return BAD_LEVEL.test(text) || BAD_NEWS.test(text) || TURNING_POINT.test(text);
}

const FOLDED_WITHIN_MS = 10_000;
/** How many lines are kept that have the same message but different details, such as the resources that a client cannot watch. */
const VARIANTS_MAX = 3;

interface Folded {
  readonly line: LogLine;
  readonly details: string;
  times: number;
}

/**
 * Replaces a program's repeated log lines with one line and a count.
 * @param lines log lines in order of time
 */
export function foldRepeated(lines: readonly LogLine[]): readonly LogLine[] {
  const latest = new Map<string, readonly Folded[]>();
  const folded = lines.flatMap((line) => {
    const details = withoutDetails(line.text);
    const message = messageOf(line);
    const variants = (latest.get(message) ?? []).filter(
      (one) => line.atMs - one.line.atMs < FOLDED_WITHIN_MS,
    );
    const same = variants.find((one) => one.details === details) ?? variants[VARIANTS_MAX - 1];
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
export function messageOf({ host, program, text }: LogLine): string {
  return [host, program, MESSAGE.exec(text)?.[0] ?? withoutDetails(text)].join('\n');
}

/** Matches the message of a klog or zap line. Both formats print details as separate fields. */
const MESSAGE = /^[IWEF] \S+\] "(?:\\.|[^"\\])*"|"msg":"(?:\\.|[^"\\])*"/;

/**
 * Masks durations, pointers, channel numbers, long numbers, UUIDs and the names of client-go's watches, which all fail together. Short
 * numbers stay, because they distinguish hosts, ports and Raft terms.
 */
function withoutDetails(text: string): string {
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
export function closestLines(
  lines: readonly LogLine[],
  result: ScenarioResult,
  most: { readonly lines: number; readonly bytes: number },
): readonly LogLine[] {
  const moments = momentsOf(result);
  const distanceMs = ({ atMs }: LogLine): number =>
    Math.min(...moments.map((momentMs) => Math.abs(atMs - momentMs)));
  const ranked = [...groupedBy(lines, ({ host, program }) => `${host} ${program}`).values()]
    .flatMap((group) =>
      group
        .map((line) => ({ line, distanceMs: distanceMs(line) }))
        .toSorted((one, other) => one.distanceMs - other.distanceMs)
        .map((one, rank) => ({ ...one, rank })),
    )
    .toSorted((one, other) => one.rank - other.rank || one.distanceMs - other.distanceMs);
  let bytes = 0;
  return ranked
    .slice(0, most.lines)
    .map(({ line }) => line)
    .filter((line) => (bytes += Buffer.byteLength(JSON.stringify(line))) <= most.bytes)
    .toSorted((one, other) => one.atMs - other.atMs);
}

/** Returns the times at which faults began and ended, clients lost and regained the API, and the VIP moved. */
function momentsOf({ startedAtMs, faults, probes, outages, vip }: ScenarioResult): readonly number[] {
  const client = probes.find(isApiClient)?.name;
  return [
    startedAtMs,
    ...faults.flatMap(({ injectedAtMs, healedAtMs }) => [injectedAtMs ?? [], healedAtMs ?? []].flat()),
    ...outages
      .filter(({ probe }) => probe === client)
      .flatMap(({ startMs, endMs }) => [startMs, endMs ?? []].flat()),
    ...vip.moves.map(({ atMs }) => atMs),
  ];
}
