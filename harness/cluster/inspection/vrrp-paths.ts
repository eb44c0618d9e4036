// Tests whether the VIP hosts can receive each other's VRRP adverts. Standbys send no adverts, so each host sends ten test packets with
// VRRP's IP protocol number to the destinations of its adverts. The packets have version 0 and virtual router 0, which every router
// discards (RFC 5798, section 7.1). A raw socket receives them behind the firewall, as keepalived's socket does.
import type { Testbed } from '../../hosts/provider.ts';
import type { NetworkPath } from '../../domain/inspection.ts';
import type { VrrpInstance } from '../../domain/vrrp.ts';
import { EnvironmentError } from '../../util/errors.ts';

const VRRP_MULTICAST_GROUP = '224.0.0.18';

// The Perl and Python versions of the test take the host's index, its source address and its destinations. They print "ready", wait for a
// line on stdin, send their packets, and print "sent". After a second line they print the index of each sender that they have heard. That
// line comes when all hosts have sent, so that a slow sender does not look like a blocked path.
const VRRP_TEST_PERL = String.raw`use Socket; $| = 1; alarm 20; my ($own, $source, @to) = @ARGV;
socket(I, AF_INET, SOCK_RAW, 112) && socket(O, AF_INET, SOCK_RAW, 112) && bind(O, sockaddr_in(0, inet_aton($source))) or die "$!\n";
setsockopt(I, 0, 35, inet_aton("${VRRP_MULTICAST_GROUP}") . inet_aton($source)); setsockopt(O, 0, 32, inet_aton($source)); setsockopt(O, 0, $_, 255) for 2, 33;
print "ready\n"; <STDIN>;
for (1 .. 10) {
  send(O, "\0" x 8 . "holdfast$own", 0, sockaddr_in(0, inet_aton($_))) for @to;
  select(undef, undef, undef, 0.15);
}
print "sent\n"; <STDIN>;
while (recv(I, my $packet, 200, MSG_DONTWAIT)) { print "$1\n" if $packet =~ /holdfast(\d+)/ }`;
const VRRP_TEST_PYTHON = String.raw`import contextlib, re, signal, sys, time
from socket import *
signal.alarm(20); own, source, *to = sys.argv[1:]
i, o = socket(AF_INET, SOCK_RAW, 112), socket(AF_INET, SOCK_RAW, 112); o.bind((source, 0))
i.setsockopt(0, IP_ADD_MEMBERSHIP, inet_aton("${VRRP_MULTICAST_GROUP}") + inet_aton(source))
for option, value in (IP_MULTICAST_IF, inet_aton(source)), (IP_TTL, 255), (IP_MULTICAST_TTL, 255): o.setsockopt(0, option, value)
print("ready", flush=True); input()
for _ in range(10):
  for address in to:
    with contextlib.suppress(OSError): o.sendto(bytes(8) + b"holdfast" + own.encode(), (address, 0))
  time.sleep(0.15)
print("sent", flush=True); input()
with contextlib.suppress(BlockingIOError):
  while True:
    for heard in re.findall(rb"holdfast(\d+)", i.recv(200, MSG_DONTWAIT)): print(heard.decode())`;

const VRRP_TEST_SCRIPT = `perl=$1 python=$2 own=$3 source=$4; shift 4
case $source in *[a-z]*) source=$(ip -4 -oneline address show dev "$source" | sed -n '1s|.* inet \\([0-9.]*\\).*|\\1|p') ;; esac
if perl -MSocket -e 1 2> /dev/null; then exec perl -e "$perl" "$own" "$source" "$@"; fi
command -v python3 > /dev/null || { echo 'needs perl or python3' >&2; exit 127; }
exec python3 -c "$python" "$own" "$source" "$@"`;

/**
 * @param instances one VRRP instance per host
 * @throws EnvironmentError if the test cannot run on a host
 */
export async function testVrrpPaths(
  testbed: Pick<Testbed, 'host'>,
  instances: readonly VrrpInstance[],
): Promise<readonly NetworkPath[]> {
  const signal = AbortSignal.timeout(20_000);
  const destinations = ({ unicastPeers }: VrrpInstance): readonly string[] =>
    unicastPeers?.length ? unicastPeers : [VRRP_MULTICAST_GROUP];
  const started = instances.map(async (instance, index) => {
    const source = instance.sourceAddress ?? instance.interface ?? instance.address;
    const argv = [
      'sh',
      '-c',
      VRRP_TEST_SCRIPT,
      'sh',
      VRRP_TEST_PERL,
      VRRP_TEST_PYTHON,
      String(index),
      source,
      ...destinations(instance),
    ];
    const stream = await testbed.host(instance.host).stream(argv, { signal });
    const lines = stream.lines[Symbol.asyncIterator]();
    await lines.next();
    return { host: instance.host, stream, lines };
  });
  const tests = await Promise.all(started);
  await Promise.all(
    tests.map(({ stream, lines }) => {
      stream.write('\n');
      return lines.next();
    }),
  );
  const heard = tests.map(async ({ host, stream, lines }) => {
    stream.write('\n');
    const numbers = new Set<number>();
    for await (const line of { [Symbol.asyncIterator]: () => lines }) numbers.add(Number(line));
    const { exitCode, stderr, reason } = await stream.done;
    if (exitCode !== 0) throw new EnvironmentError(`${host}: ${reason ?? stderr.trim()}`);
    return instances.flatMap((sender, index): NetworkPath[] =>
      sender.host === host
        ? []
        : [
            {
              kind: 'vrrp',
              from: sender.host,
              to: host,
              target: destinations(sender).join(', '),
              isOpen: numbers.has(index),
            },
          ],
    );
  });
  return (await Promise.all(heard)).flat();
}
