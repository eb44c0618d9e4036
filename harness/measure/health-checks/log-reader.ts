// Reads from one host the log lines in which keepalived and HAProxy report on their health checks. Both log every change with their default
// flags, so nothing on the host has to be configured.
import { parseOutputSections } from '../../cluster/sections.ts';
import { logSourcesOnHost, parseLogLine } from '../../cluster/state/program-logs.ts';
import type { Description } from '../../domain/description.ts';
import type { Host } from '../../hosts/host.ts';
import type { HealthCheckHistory } from '../../record/health-checks.ts';
import { CONTAINER_STARTED, type TimedLine } from './states.ts';

type Program = HealthCheckHistory['program'];

/** A state can be much older than the scenario, so this many lines of each log are searched, however old they are. */
const MAX_SCANNED_LINES = 10_000;
const MAX_RETURNED_LINES = 1_000;
/** keepalived logs a script that cannot start at every interval. */
const MAX_START_ERRORS = 20;

/**
 * The arguments are the program, its unit and its pod, for each program.
 * - In the journal, the lines of keepalived's short-lived children often lack their unit, and HAProxy's requests have the priority 6.
 * - A container's first line marks its start, unless kubelet has rotated the log.
 * - Traditional syslog files have neither a year nor a time zone, so date converts their times.
 */
const PRINT_LINES_SCRIPT = `relevant() {
  awk '/Error exec-ing/ { errors[count++ % ${MAX_START_ERRORS}] = $0; next }
    /[Ss]cript|Starting (VRRP child|Keepalived)|Reloading|Stopp|Server .* is |[Nn]ew worker|${CONTAINER_STARTED}/
    END { for (one in errors) print errors[one] }' | tail -n ${MAX_RETURNED_LINES}
}
journal() {
  case $1 in
    keepalived) set -- "_SYSTEMD_UNIT=$2.service" + SYSLOG_IDENTIFIER=Keepalived_vrrp SYSLOG_IDENTIFIER=Keepalived ;;
    *) set -- "_SYSTEMD_UNIT=$2.service" _TRANSPORT=stdout + SYSLOG_IDENTIFIER=haproxy PRIORITY=0 PRIORITY=1 PRIORITY=4 PRIORITY=5 ;;
  esac
  journalctl --quiet --no-pager --output=short-unix --lines=${MAX_SCANNED_LINES} "$@" | relevant
}
containers() {
  for file in $(readlink -f "$logs"/containers/\${1}_*.log "$logs"/pods/*_\${1}_*/*/*.log | sort -u); do
    [ -f "$file" ] || continue
    ls "$file".* > /dev/null || [ "$(wc -l < "$file")" -gt ${MAX_SCANNED_LINES} ] ||
      head -n 1 "$file" | sed -n 's/^\\([0-9][^ ]*\\) .*/\\1 stderr F ${CONTAINER_STARTED}/p'
    tail -n ${MAX_SCANNED_LINES} "$file"
  done | relevant
}
syslog_file() {
  tail -n ${MAX_SCANNED_LINES} "$logs/$1.log" | relevant | while read -r first rest; do
    case $first in [A-Z]*) first="$first $(echo "$rest" | cut -d ' ' -f 1,2)"; rest=$(echo "$rest" | cut -d ' ' -f 3-) ;; esac
    printf '%s %s\\n' "$(date -d "$first" +%s.%N)" "$rest"
  done
}
logs=/var/log
while [ $# -gt 0 ]; do
  echo "@@ $1"
  { journal "$1" "$2" | grep . || syslog_file "$1"; containers "$3"; } 2> /dev/null
  shift 3
done`;

/**
 * Returns the lines of each program in order of time. A program whose log was not found has no lines.
 * @throws CommandError if the host does not respond in time
 */
export async function readHealthCheckLines(
  host: Host,
  topology: Description,
  programs: readonly Program[],
  timeoutMs: number,
): Promise<ReadonlyMap<Program, readonly TimedLine[]>> {
  const sources = logSourcesOnHost(host.name, topology);
  const placeOf = (program: Program, kind: string): string | undefined =>
    sources.find((one) => one.program === program && one.place.startsWith(kind))?.place.slice(kind.length);
  const places = programs.flatMap((program) => [
    program,
    placeOf(program, 'unit=') ?? program,
    placeOf(program, 'pod=') ?? `*${program}*-${host.name}`,
  ]);
  const argv = ['nice', 'sh', '-c', PRINT_LINES_SCRIPT, 'sh', ...places];
  const sections = parseOutputSections((await host.run(argv, { timeoutMs })).stdout);
  const linesOf = (program: Program): TimedLine[] =>
    (sections.get(program) ?? '')
      .split('\n')
      .flatMap((line) => parseLogLine(line) ?? [])
      .map(({ epochMs, text }) => ({ atMs: epochMs, text }))
      .toSorted((one, other) => one.atMs - other.atMs);
  return new Map(programs.map((program) => [program, linesOf(program)]));
}
