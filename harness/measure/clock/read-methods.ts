// The methods for reading a host's clocks. Each is a small program that answers every input line with "<CLOCK_MONOTONIC before> <wall
// clock> <CLOCK_MONOTONIC after>", all in nanoseconds. Nothing has to be installed on the host.
import type { ClockResolution } from '../../record/clock-offset.ts';

/** The methods in order of preference. The first method that works on the host is used. */
export const CLOCK_READ_METHODS = ['perl', 'python', 'node', 'timer_list', 'uptime'] as const;
export type ClockReadMethod = (typeof CLOCK_READ_METHODS)[number];

const NANOSECOND_RESOLUTION = { monotonicNs: 1n, wallNs: 1n };
const MICROSECOND_RESOLUTION = { monotonicNs: 1_000n, wallNs: 1_000n };

/**
 * The resolution of each method. /proc/uptime has a resolution of 10 ms and, unlike CLOCK_MONOTONIC, includes suspended time. It still
 * works for wall-clock timestamps, because they are converted relative to the same counter.
 */
export const CLOCK_RESOLUTIONS: Readonly<Record<ClockReadMethod, ClockResolution>> = {
  perl: NANOSECOND_RESOLUTION,
  python: MICROSECOND_RESOLUTION,
  node: { monotonicNs: 1n, wallNs: 1_000_000n },
  timer_list: NANOSECOND_RESOLUTION,
  uptime: { monotonicNs: 10_000_000n, wallNs: 1n },
};

/**
 * Calls clock_gettime(2) by its syscall number, because Debian's perl-base has no module for it. The number depends on the
 * architecture, so the result is compared with perl's own time first.
 */
const PERL_CLOCK_PROGRAM = `my $call = shift; $| = 1;
sub now { my $t = pack("q2", 0, 0); syscall($call, shift, $t) == 0 or exit 1; my ($s, $n) = unpack("q2", $t); return $s * 1000000000 + $n }
exit 1 if abs(now(0) / 1000000000 - time()) > 2;
if (@ARGV) { exit 0 }
while (defined(my $line = <STDIN>)) { my $before = now(1); my $wall = now(0); my $after = now(1); print "$before $wall $after\\n" }`;

const PYTHON_CLOCK_PROGRAM = `import sys, time
def now(clock): return int(time.clock_gettime(clock) * 1000000) * 1000
now(time.CLOCK_MONOTONIC)
if len(sys.argv) > 1: sys.exit(0)
while sys.stdin.readline():
    before = now(time.CLOCK_MONOTONIC); wall = now(time.CLOCK_REALTIME); after = now(time.CLOCK_MONOTONIC)
    sys.stdout.write("%d %d %d\\n" % (before, wall, after)); sys.stdout.flush()`;

const NODE_CLOCK_PROGRAM = `const now = () => process.hrtime.bigint();
require('node:readline').createInterface({ input: process.stdin }).on('line', () => {
  const before = now(); const wall = Date.now(); const after = now();
  process.stdout.write(before + ' ' + wall + '000000 ' + after + '\\n');
});`;

/**
 * This script prints a "kernel" line, then after one input line the chosen method, and then the clock readings. It exits when its stdin
 * closes, so nothing is left behind if holdfast is killed.
 *
 * - The "kernel" line has the boot id, the time namespace, and the start time of process 1 (proc(5), stat field 22), which reveals a
 * restarted container.
 * - /proc/timer_list shows the kernel's own counter, so the script adds the offset of the time namespace (time_namespaces(7)).
 * - The shell methods need nanoseconds from date (%N). Without them, the wall clock is too coarse.
 */
const CLOCK_READER_SCRIPT = `
life=$(sed 's/.*) //' /proc/1/stat 2>/dev/null | cut -d ' ' -f 20)
echo "kernel $(cat /proc/sys/kernel/random/boot_id 2>/dev/null || echo -) $(readlink /proc/self/ns/time || echo -) \${life:--}"
read -r _ || exit 0

call=
case $(uname -m) in
  x86_64) call=228 ;;
  aarch64 | riscv64) call=113 ;;
  ppc64le) call=246 ;;
  s390x) call=260 ;;
esac
shift_s=0 shift_ns=0
while read -r clock s ns _; do
  if [ "$clock" = monotonic ]; then shift_s=$s shift_ns=$ns; fi
done 2>/dev/null < /proc/self/timens_offsets

timer_list() {
  now=
  while read -r first second third _; do
    if [ "$first $second" = 'now at' ]; then now=$((third + shift_s * 1000000000 + shift_ns)); break; fi
  done < /proc/timer_list
}
uptime() {
  read -r now _ < /proc/uptime
  now="\${now%.*}\${now#*.}0000000"
}
answer() {
  echo "way $1"
  while read -r _; do
    $1; before=$now
    wall=$(date +%s%N)
    $1; echo "$before $wall $now"
  done
  exit 0
}
has_date() { case $(date +%s%N) in *[!0-9]*) return 1 ;; ??????????????????*) return 0 ;; *) return 1 ;; esac; }

for way in $1; do
  case $way in
    perl)
      if [ -n "$call" ] && perl -e "$2" "$call" test 2>/dev/null; then echo 'way perl'; exec perl -e "$2" "$call"; fi ;;
    python)
      for python in python3 /usr/libexec/platform-python; do
        if "$python" -c "$3" test 2>/dev/null; then echo 'way python'; exec "$python" -c "$3"; fi
      done ;;
    node)
      if node -e 'process.hrtime.bigint()' 2>/dev/null; then echo 'way node'; exec node -e "$4"; fi ;;
    timer_list)
      if has_date && [ -r /proc/timer_list ] && timer_list 2>/dev/null && [ -n "$now" ]; then answer timer_list; fi ;;
    uptime)
      if has_date && [ -r /proc/uptime ]; then answer uptime; fi ;;
  esac
done
echo 'way none'
`;

export function clockReaderCommand(ways: readonly ClockReadMethod[]): readonly string[] {
  return [
    'sh',
    '-c',
    CLOCK_READER_SCRIPT,
    'sh',
    ways.join(' '),
    PERL_CLOCK_PROGRAM,
    PYTHON_CLOCK_PROGRAM,
    NODE_CLOCK_PROGRAM,
  ];
}
