// Selects the log lines that matter for an outage, so that a record stays small and a reader finds what happened.
import { isApiClient } from '../record/live-state.ts';
import type { LogLine } from '../record/events.ts';
import { groupedBy } from '../util/grouped.ts';
import type { ScenarioResult } from './result.ts';

/** Levels as klog, zap, logrus, slog, capnslog and HAProxy print them. */
const BAD_LEVEL =
  /^[WEF] \S+:\d+\]|"level":"(?:warn|error|dpanic|panic|fatal)|\blevel="?(?:warn|error|fatal|panic)|^\W*(?:warn|error|alert|emerg)|(?:^| )[WEC] \| /i;
/** keepalived prints no level, and client-go reports lost connections as information. */
const BAD_NEWS =
  /\b(?:errors?|fail(?:s|ed|ure)?|panic|timed? ?out|refused|unreachable|unhealthy|denied|lost|killed|x509)\b/i;
/** Elections, leases, the VIP, health checks, starts and stops. */
const TURNING_POINT =
  /\belect|\bleader|\bcandidate\b|\blease\b|\b(?:MASTER|BACKUP|FAULT) STATE|\bVIPs?\b|gratuitous ARPs|effective priority|\badvert|VRRP_Script|now returning|\bis (?:UP|DOWN)\b|Serving securely|shutting down|received signal|Killing container|StartContainer .*success|Node became/i;
/** The rest of what systemd logs about a unit is about its configuration. */
const SYSTEMD = /^systemd: (?:Start|Stop|.*(?:exited|killed|Failed with result|Scheduled restart))/;

/** Whether it is an error, a warning, or an event that can start or end an outage. */
export function isTelling(text: string): boolean {
  if (text.startsWith('systemd: ')) return SYSTEMD.test(text);
  return BAD_LEVEL.test(text) || BAD_NEWS.test(text) || TURNING_POINT.test(text);
}

const FOLDED_WITHIN_MS = 10_000;
/** Lines with the same message and different details, such as the resources that a client cannot watch. */
const VARIANTS_MAX = 3;

interface Folded {
  readonly line: LogLine;
  readonly details: string;
  times: number;
}

/** Counts lines of a program that say the same, instead of repeating them. @param lines in order of time */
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

/** The same for the lines of one program that differ only in details. */
export function messageOf({ host, program, text }: LogLine): string {
  return [host, program, MESSAGE.exec(text)?.[0] ?? withoutDetails(text)].join('\n');
}

/** Of klog and zap, which print details as further fields. */
const MESSAGE = /^[IWEF] \S+\] "(?:\\.|[^"\\])*"|"msg":"(?:\\.|[^"\\])*"/;

/**
 * Without durations, pointers, numbers of channels, long numbers and UUIDs, and without the names of client-go's watches, which all
 * end immediately. Short numbers stay, because they distinguish hosts, ports and terms.
 */
function withoutDetails(text: string): string {
  return text.replaceAll(
    /\d+(?:\.\d+)?(?=[mµn]?s\b)|0x[\da-f]+|#\d+|\d{5,}|[\da-f]{8}-[\da-f-]{27}|\b(?:reflector|type)="(?:\\.|[^"\\])*"/g,
    '#',
  );
}

/**
 * The lines that are closest to what happened, evenly from all programs: one that logs an error per millisecond must not hide the
 * others.
 * @returns in order of time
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

/** When faults began and ended, clients lost and regained the API, and the VIP moved. */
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
