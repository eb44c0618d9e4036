// Evidence that packets are lost: the counters of the drop rules, and unanswered pings between hosts.
import { ANY_EXIT_CODE, type Host, shellQuote, LOWER_PRIORITY_COMMAND } from '../../hosts/host.ts';
import type { Evidence } from '../../record/events.ts';
import { filterAsync } from '../../util/filter-async.ts';
import type { FaultCall } from '../fault.ts';
import { hostAddress } from './network-hosts.ts';
import {
  dropCountersScript,
  sumDroppedPackets,
  findDeviceScript,
  type PacketDirection,
} from './network-rules.ts';
import {
  branchOnSshDeviceScript,
  FIND_SSH_CONNECTION,
  SSH_VARIABLE_NAMES,
  MANAGEMENT_NETWORK_HINT,
} from './ssh-connection.ts';

const COMMAND_TIMEOUT_MS = 10_000;
const PINGS_TIMEOUT_MS = 20_000;
/** Up to iputils 20210202, ping allows shorter intervals and the flag -f only for root. */
export const PING_INTERVAL_MS = 200;
const PING_ARGV = ['ping', '-n', '-q', '-i', (PING_INTERVAL_MS / 1000).toFixed(1)];

/** The ping option that waits one second for a reply. On macOS, the value is in milliseconds. */
const PING_TIMEOUT_OPTION = '-W $([ "$(uname)" = Darwin ] && echo 1000 || echo 1)';

/**
 * A shell command that prints "cilium" if Cilium runs on the host. With its eBPF host routing, the packets of pods bypass the host's
 * firewall.
 */
const DETECT_CILIUM_COMMAND = '[ ! -e /sys/class/net/cilium_host ] || echo cilium';

/** Checks that the fault's rules on the host have dropped at least one packet in each of the given directions. */
export async function checkDropCounters(
  { testbed, id }: FaultCall,
  host: string,
  directions: readonly PacketDirection[],
): Promise<Evidence> {
  const script = `${dropCountersScript(id)}\n${DETECT_CILIUM_COMMAND}`;
  const { stdout } = await testbed.host(host).run(['sh', '-c', script], { timeoutMs: COMMAND_TIMEOUT_MS });
  const counts = directions.map((way) => ({ way, packets: sumDroppedPackets(stdout, way) }));
  const dropped = counts.map(({ way, packets }) => `${packets} ${way === 'in' ? 'incoming' : 'outgoing'}`);
  const caveat = stdout.includes('cilium') ? ', but Cilium may route the packets of pods past them' : '';
  return {
    witness: `rules on ${host}`,
    holds: counts.every(({ packets }) => packets > 0),
    detail: `dropped ${dropped.join(' and ')} packets${caveat}`,
  };
}

/** Leaves out hosts that another fault has switched off or frozen, because those hosts cannot run checks. */
export async function runningHosts(
  { testbed, topology }: FaultCall,
  hosts: readonly string[],
): Promise<readonly string[]> {
  // The observer always counts as running: it has no power control, and no fault switches it off.
  return filterAsync(
    hosts,
    async (name) => name === topology.observer.name || (await testbed.power(name).state()) === 'on',
  );
}

/**
 * Pings an address several times.
 * @returns the minimum and mean round-trip time, both NaN if there was no reply
 */
export async function measurePingTimes(
  from: Host,
  address: string,
  count: number,
  ...options: readonly string[]
): Promise<{ readonly leastMs: number; readonly meanMs: number }> {
  const argv = [...PING_ARGV, '-c', String(count), ...options, address];
  const { stdout } = await from.run(argv, { acceptExitCodes: [0, 1, 2], timeoutMs: PINGS_TIMEOUT_MS });
  const [leastMs = NaN, meanMs = NaN] = (/= ([\d.]+)\/([\d.]+)\//.exec(stdout) ?? []).slice(1).map(Number);
  return { leastMs, meanMs };
}

/**
 * Checks that at least one of several pings gets no reply.
 * @param parallelism the number of ping processes, each of which sends `count` pings
 */
export async function checkSomePingsLost(
  from: Host,
  to: Pick<Host, 'name' | 'address'>,
  count: number,
  parallelism = 1,
): Promise<Evidence> {
  const ping = `${shellQuote(PING_ARGV)} -c ${count} ${PING_TIMEOUT_OPTION} ${to.address}`;
  // awk sums up summary lines such as "10 packets transmitted, 8 received, 20% packet loss, time 1840ms".
  const script = `{ for one in $(seq ${parallelism}); do ${ping} & done; wait; } |
  awk '/ packets transmitted/ { sent += $1; received += $4 } END { print sent + 0, received + 0 }'`;
  const { stdout, stderr } = await from.run(['sh', '-c', script], { timeoutMs: PINGS_TIMEOUT_MS });
  const [sent = 0, received = 0] = stdout.split(' ').map(Number);
  return {
    witness: `${count * parallelism} pings from ${from.name}`,
    holds: received < sent,
    detail: sent === 0 ? `ping failed: ${stderr.trim()}` : `${to.name} answered ${received} of ${sent}`,
  };
}

/** Sends one ping from the host to each of the other hosts in parallel, and expects no replies. */
export async function checkNoPingReplies(
  { testbed }: FaultCall,
  host: string,
  others: readonly string[],
): Promise<Evidence> {
  // The script fails if ping is not installed, because that would otherwise look like a cut link.
  const script = `command -v ping > /dev/null || { echo "it has no ping" >&2; exit 127; }\n${pingHostsScript(others.map((other) => testbed.host(other)))}`;
  const { stdout } = await testbed.host(host).run(['sh', '-c', script], { timeoutMs: COMMAND_TIMEOUT_MS });
  const answered = stdout.split('\n').filter((line) => line !== '');
  return {
    witness: `ping from ${host}`,
    holds: answered.length === 0,
    detail:
      answered.length === 0 ? `no answer from ${others.join(', ')}` : `answer from ${answered.join(', ')}`,
  };
}

/** Returns a shell script that pings all hosts in parallel, and prints the names of the hosts that reply. */
export function pingHostsScript(hosts: readonly Pick<Host, 'name' | 'address'>[]): string {
  // Older records give 127.0.0.1 as the address of an observer on the local machine. That address is skipped, because every host would
  // answer its own ping.
  const pings = hosts
    .filter(({ address }) => address !== '127.0.0.1')
    .map(
      ({ name, address }) =>
        `{ ping -n -q -c 1 ${PING_TIMEOUT_OPTION} ${address} > /dev/null 2>&1 && echo ${name}; } &`,
    );
  return [...pings, 'wait'].join('\n');
}

/**
 * Shell scripts that test whether a host supports a network fault. Both scripts can use $device and the variables of FIND_SSH_CONNECTION.
 */
export interface NetworkSupportTest {
  /** A read-only script that runs in the host's real network namespace. It may export variables for the other script. */
  readonly look: string;
  /** A script that tries the fault's commands in a temporary network namespace. */
  readonly attempt: string;
}

/**
 * Tries the commands of a fault on each host in a temporary network namespace, to find out whether the host's kernel and programs support
 * them.
 * @returns the first error message of each host on which a command failed, or undefined if all commands succeeded
 */
export async function whyNetworkFaultUnsupported(
  call: Pick<FaultCall, 'testbed' | 'topology'>,
  hosts: readonly string[],
  { look, attempt }: NetworkSupportTest,
): Promise<string | undefined> {
  const inNamespace = shellQuote(['unshare', '--net', 'sh', '-eu', '-c', attempt]);
  return runSupportTestOnHosts(call, hosts, `export device ${SSH_VARIABLE_NAMES}\n${look}\n${inNamespace}`);
}

/**
 * Checks that a fault may take the hosts' interfaces down. The interface must not be the one that SSH uses.
 * @param check an additional shell script, which can use $device, and prints a reason if it fails
 * @returns the reasons of the hosts that failed, or undefined
 */
export async function whyInterfaceMustStayUp(
  call: Pick<FaultCall, 'testbed' | 'topology'>,
  hosts: readonly string[],
  check: string,
): Promise<string | undefined> {
  const shared = ':';
  const apart = `echo "SSH comes by its interface $device, which would be gone: ${MANAGEMENT_NETWORK_HINT}"\nexit 1`;
  return runSupportTestOnHosts(call, hosts, `${branchOnSshDeviceScript({ shared, apart })}\n${check}`);
}

async function runSupportTestOnHosts(
  { testbed, topology }: Pick<FaultCall, 'testbed' | 'topology'>,
  hosts: readonly string[],
  script: string,
): Promise<string | undefined> {
  const refusals = await Promise.all(
    hosts.map(async (host) => {
      const found = `${findDeviceScript(hostAddress(topology, host))}\n${FIND_SSH_CONNECTION}`;
      const argv = ['sh', '-eu', '-c', `exec 2>&1\n${LOWER_PRIORITY_COMMAND}\n${found}\n${script}`];
      const { exitCode, stdout } = await testbed
        .host(host)
        .run(argv, { acceptExitCodes: ANY_EXIT_CODE, timeoutMs: COMMAND_TIMEOUT_MS });
      return exitCode === 0 ? [] : [`${host}: ${stdout.trim().split('\n')[0] || `exit code ${exitCode}`}`];
    }),
  );
  const all = refusals.flat();
  return all.length === 0 ? undefined : all.join('; ');
}
