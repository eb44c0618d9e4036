// Reads the log lines that a cluster's components wrote on one host in a given period, whether they run as systemd units, as pods or inside
// another program.
import type { Host } from '../../hosts/host.ts';
import type { Description } from '../../domain/description.ts';
import { distributionLayoutOf } from '../../domain/facts.ts';
import type { LoggingProgram, LogName } from '../../record/events.ts';
import { stripControlCharacters } from '../../util/escape.ts';
import { parseOutputSections } from '../sections.ts';

/** Where a program writes its log: a systemd unit, a file in klog format, or pods. A pod name may contain the wildcard "*". */
export interface LogSource {
  readonly program: LoggingProgram;
  readonly place: `unit=${string}` | `file=${string}` | `pod=${string}`;
  /** Set if the host need not run this program, so that a missing log is not reported. */
  readonly isOptional?: true;
  /** True if the program's lines are in its parent's log, where each line is tagged with the program's name. */
  readonly isChild?: boolean;
}

export interface ProgramLogLine {
  readonly program: LoggingProgram;
  /** The time of the line on the host's clock. */
  readonly epochMs: number;
  /** The message, which may contain secrets. */
  readonly text: string;
}

export interface ProgramLogs {
  /** The lines of the period, plus the first line of each container's log, which can be older. */
  readonly lines: readonly ProgramLogLine[];
  /** For each log, the time of the oldest line that the host still has. */
  readonly begins: ReadonlyMap<LogName, number>;
  /** Programs whose log could not be found or read completely, with the reason. */
  readonly missing: readonly MissingLog[];
}

export interface MissingLog {
  readonly log: LogName;
  readonly reason: string;
}

const READ_LOGS_TIMEOUT_MS = 10_000;
/** At most this many bytes are returned for one program. */
const MAX_BYTES_PER_LOG = 1024 * 1024;
/**
 * At most this many bytes are read from the end of a container's log file. kubelet rotates the file at 10 MiB, but Docker by default never
 * does.
 */
const MAX_SCANNED_FILE_BYTES = 20 * MAX_BYTES_PER_LOG;

/**
 * An awk program that prints the first lines of a container's log and the lines in the period. CRI logs use the host's local time or UTC;
 * Docker's json-file has UTC at the end of each line. Two first lines are kept, because the very first may be truncated.
 */
const AWK_FILTER_BY_PERIOD = `{ stamp = $1 }
/^[{]/ { stamp = match($0, /"time":"[^"]*"/) ? substr($0, RSTART + 8, RLENGTH - 9) : "" }
{ second = substr(stamp, 1, 19); isUtc = stamp ~ /Z$/ }
NR <= 2 || (second >= (isUtc ? from_utc : from) && second <= (isUtc ? to_utc : to))`;

/** An awk program that converts klog lines, which have local time without a year, to the CRI log format. */
const AWK_KLOG_TO_CRI_FORMAT = `/^[IWEF][0-9][0-9][0-9][0-9] / { print year "-" substr($1, 2, 2) "-" substr($1, 4, 2) "T" $2 zone " stderr F " $0 }`;

/**
 * The script's arguments are the start and end of the period, then the log locations. The times are in seconds before now, so a wrong clock
 * on the host does not matter.
 * Every kubelet version links container logs in /var/log/containers, but only after the container has started. If kubelet restarts at that
 * moment, the log is only in /var/log/pods. kubelet keeps the log of the last dead container, and compresses a file only after two more
 * rotations.
 */
const PRINT_LOGS_SCRIPT = `now=$(date +%s); since=$((now - $1)); until=$((now - $2 + 1)); shift 2
second() { date "$@" +%Y-%m-%dT%H:%M:%S; }
from=$(second -d "@$since"); to=$(second -d "@$until")
from_utc=$(second -u -d "@$since"); to_utc=$(second -u -d "@$until")
journal() { journalctl --quiet --no-pager --output=short-unix "$@" 2> /dev/null; }
files() { for log in $(readlink -f /var/log/containers/\${1}_*.log /var/log/pods/*_\${1}_*/*/*.log); do ls "$log" "$log".*; done 2> /dev/null |
  grep -v '\\.gz$' | sort -u; }
period() { awk -v from="$from" -v to="$to" -v from_utc="$from_utc" -v to_utc="$to_utc" '${AWK_FILTER_BY_PERIOD}'; }
containers() { for file in $(files "$1"); do echo "$file"; tail -c ${MAX_SCANNED_FILE_BYTES} "$file" | period; done; }
klog() { tail -c ${MAX_SCANNED_FILE_BYTES} "$1" | awk -v year="$(date +%Y)" -v zone="$(date +%:z)" '${AWK_KLOG_TO_CRI_FORMAT}' | period; }
echo '@@ system journal'; journal | head -n 1
for place in "$@"; do
  echo "@@ $place"
  case $place in
    unit=*) journal --unit="\${place#unit=}" --since="@$since" --until="@$until" ;;
    file=*) klog "\${place#file=}" ;;
    pod=*) containers "\${place#pod=}" ;;
  esac | head -c ${MAX_BYTES_PER_LOG}
  echo
done`;

/**
 * @param agoS the start and end of the period, in seconds before now
 * @throws CommandError if the host does not respond in time
 */
export async function readProgramLogs(
  host: Host,
  topology: Description,
  agoS: { readonly from: number; readonly to: number },
): Promise<ProgramLogs> {
  const sources = logSourcesOnHost(host.name, topology);
  const places = sources.map(({ place }) => place);
  const sections = await printLogs(host, places, agoS);
  const begins = new Map<LogName, number>();
  const journalBegins = parseLogLine(sections.get('system journal') ?? '')?.epochMs;
  if (journalBegins !== undefined) begins.set('system journal', journalBegins);
  const missing: MissingLog[] =
    journalBegins === undefined ? [{ log: 'system journal', reason: 'it could not be read' }] : [];
  const lines = sources.flatMap(({ program, place, isOptional, isChild = false }) => {
    const text = sections.get(place) ?? '';
    const all = text.split('\n').flatMap((line) => parseLogLine(line) ?? []);
    const found = isChild ? all.flatMap((line) => parseK0sChildLine(line, program) ?? []) : all;
    if (text.length >= MAX_BYTES_PER_LOG) missing.push({ log: program, reason: 'it logged more than 1 MiB' });
    if (place.startsWith('pod=')) {
      const firstMs = found.reduce((least, { epochMs }) => Math.min(least, epochMs), Infinity);
      if (found.length > 0) begins.set(program, firstMs);
      // The script lists file names even for empty logs (as after a rotation), so no output at all means that there are no files.
      else if (!isOptional && text.trim() === '')
        missing.push({ log: program, reason: 'its containers have no log files' });
    }
    return found.map((line) => ({ program, ...line }));
  });
  return { lines, begins, missing };
}

/** Returns the text of the period for each of these places, and the first line of the system journal. */
export async function printLogs(
  host: Host,
  places: readonly string[],
  agoS: { readonly from: number; readonly to: number },
): Promise<ReadonlyMap<string, string>> {
  // The script runs at low priority, because the cluster may be busy recovering.
  const argv = [
    'nice',
    'sh',
    '-c',
    PRINT_LOGS_SCRIPT,
    'sh',
    String(Math.ceil(agoS.from)),
    String(Math.floor(agoS.to)),
  ];
  const { stdout } = await host.run([...argv, ...new Set(places)], { timeoutMs: READ_LOGS_TIMEOUT_MS });
  return parseOutputSections(stdout);
}

export function logSourcesOnHost(host: string, topology: Description): readonly LogSource[] {
  const components = topology.cluster.components.filter((one) => one.host === host);
  const { kubeletLog, podsWithoutManifests = [] } = distributionLayoutOf(topology);
  return [
    ...components.flatMap(({ program, supervisor, unit, pod = `${program}-${host}` }): LogSource[] => {
      if (supervisor === 'static-pod' || podsWithoutManifests.includes(program))
        return [{ program, place: `pod=${pod}` }];
      if (program === 'kubelet' && kubeletLog) return [{ program, place: `file=${kubeletLog}` }];
      if (program === 'kube-vip') return [{ program, place: 'pod=kube-vip-*' }];
      // The program logs to a systemd unit: its own, or that of a parent such as k3s.
      return unit === undefined ? [] : [{ program, place: `unit=${unit}`, isChild: supervisor === 'parent' }];
    }),
    { program: 'kube-proxy', place: 'pod=kube-proxy-*', isOptional: true },
    // Only HAProxy's static pod is read, whose name ends with the host's name. An HAProxy ingress controller would log the requests of
    // applications.
    ...(components.some(({ program }) => program === 'haproxy')
      ? []
      : ([
          { program: 'haproxy', place: `pod=haproxy*-${host}`, isOptional: true },
          { program: 'haproxy', place: 'unit=haproxy', isOptional: true },
        ] as const)),
  ];
}

/**
 * Parses a line of `journalctl --output=short-unix`, of a CRI log, or of Docker's json-file. Timestamps inside the message are removed.
 * @returns undefined for any other line, such as the continuation of a message
 */
export function parseLogLine(line: string): Omit<ProgramLogLine, 'program'> | undefined {
  const journal = /^(\d+\.\d+) \S+ (.+?)(?:\[\d+\])?: (.*)/.exec(line);
  if (journal) {
    const [, seconds, identifier, message = ''] = journal;
    return toLogLine(Number(seconds) * 1000, identifier === 'systemd' ? `systemd: ${message}` : message);
  }
  if (line.startsWith('{')) return parseDockerJsonLine(line);
  const [, stamp = '', message = ''] = /^(\S+) std(?:out|err) [FP]\S* (.*)/.exec(line) ?? [];
  return toLogLine(Date.parse(stamp), message);
}

/** Extracts a child program's message from a k0s log line, such as: level=info msg="E1224 …" component=etcd stream=stderr */
function parseK0sChildLine(
  { epochMs, text }: Omit<ProgramLogLine, 'program'>,
  program: LoggingProgram,
): Omit<ProgramLogLine, 'program'> | undefined {
  const [, quoted, word = '', component] =
    /^level=\w+ msg=(?:"((?:[^"\\]|\\.)*)"|(\S+)) component=(\S+)/.exec(text) ?? [];
  return component === program ? toLogLine(epochMs, quoted?.replace(/\\(.)/g, '$1') ?? word) : undefined;
}

function parseDockerJsonLine(line: string): Omit<ProgramLogLine, 'program'> | undefined {
  try {
    const { log, time } = JSON.parse(line) as { readonly log?: unknown; readonly time?: unknown };
    return toLogLine(Date.parse(String(time)), String(log).trimEnd());
  } catch {
    // The line was truncated.
    return undefined;
  }
}

function toLogLine(epochMs: number, message: string): Omit<ProgramLogLine, 'program'> | undefined {
  if (Number.isNaN(epochMs) || message === '') return undefined;
  return { epochMs, text: stripTimestamp(stripControlCharacters(message)) };
}

/**
 * Removes a message's own timestamp, in the formats of klog ("E1224 04:09:54.835429 1 controller.go:145] …"), logrus (time="…"), zap
 * ("ts":"…") and others.
 */
function stripTimestamp(message: string): string {
  return message
    .replace(/^([IWEF])\d{4} [\d:.]+ +\d+ /, '$1 ')
    .replace(/(?:"ts":|time=|^)"?\d{4}[-/]\d\d[-/]\d\d[T ][\d:.,]+(?:Z|[+-]\d\d:?\d\d)?"?,? ?/, '');
}
