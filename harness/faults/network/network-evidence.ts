// Evidence for lost packets: the counters of the rules, and pings between hosts that stay unanswered.
import { ANY_EXIT_CODE, type Host, shellQuote, YIELD } from '../../hosts/host.ts';
import type { Evidence } from '../../record/events.ts';
import { filterAsync } from '../../util/filter-async.ts';
import type { FaultCall } from '../fault.ts';
import { addressOf } from './network-hosts.ts';
import { countDrops, droppedIn, lookForDevice, type Way } from './network-rules.ts';
import {
  chooseBySshDevice,
  FIND_OWN_CONNECTION,
  OWN_CONNECTION_PARTS,
  USE_MANAGEMENT_NETWORK,
} from './own-connection.ts';

const TIMEOUT_MS = 10_000;
const PINGS_TIMEOUT_MS = 20_000;
/** Up to the release 20210202, ping refuses shorter intervals to users without root, and so does -f. */
export const PING_INTERVAL_MS = 200;
const PING = ['ping', '-n', '-q', '-i', (PING_INTERVAL_MS / 1000).toFixed(1)];

/** Shell: how long ping waits for an answer. That of macOS counts in milliseconds. */
const WAIT_A_SECOND = '-W $([ "$(uname)" = Darwin ] && echo 1000 || echo 1)';

/** Shell. With eBPF host routing, the packets of pods do not pass the firewall of their host. */
const FIND_CILIUM = '[ ! -e /sys/class/net/cilium_host ] || echo cilium';

/** Every direction must have dropped at least one packet. */
export async function checkDropCounters(
  { testbed, id }: FaultCall,
  host: string,
  ways: readonly Way[],
): Promise<Evidence> {
  const script = `${countDrops(id)}\n${FIND_CILIUM}`;
  const { stdout } = await testbed.host(host).run(['sh', '-c', script], { timeoutMs: TIMEOUT_MS });
  const counts = ways.map((way) => ({ way, packets: droppedIn(stdout, way) }));
  const dropped = counts.map(({ way, packets }) => `${packets} ${way === 'in' ? 'incoming' : 'outgoing'}`);
  const caveat = stdout.includes('cilium') ? ', but Cilium may route the packets of pods past them' : '';
  return {
    witness: `rules on ${host}`,
    holds: counts.every(({ packets }) => packets > 0),
    detail: `dropped ${dropped.join(' and ')} packets${caveat}`,
  };
}

/** Leaves out hosts that are off or frozen by another fault, because they cannot run checks. */
export async function runningHosts(
  { testbed, topology }: FaultCall,
  hosts: readonly string[],
): Promise<readonly string[]> {
  // The observer is not one of the hosts, and no fault switches it off.
  return filterAsync(
    hosts,
    async (name) => name === topology.observer.name || (await testbed.power(name).state()) === 'on',
  );
}

/** Pings a host several times. @returns the shortest and mean time until an answer; NaN without answers */
export async function ping(
  from: Host,
  address: string,
  count: number,
  ...options: readonly string[]
): Promise<{ readonly leastMs: number; readonly meanMs: number }> {
  const argv = [...PING, '-c', String(count), ...options, address];
  const { stdout } = await from.run(argv, { acceptExitCodes: [0, 1, 2], timeoutMs: PINGS_TIMEOUT_MS });
  const [leastMs = NaN, meanMs = NaN] = (/= ([\d.]+)\/([\d.]+)\//.exec(stdout) ?? []).slice(1).map(Number);
  return { leastMs, meanMs };
}

/** At least one of several pings must stay unanswered. @param atOnce processes that send `count` pings each */
export async function checkPingsMissed(
  from: Host,
  to: Pick<Host, 'name' | 'address'>,
  count: number,
  atOnce = 1,
): Promise<Evidence> {
  const ping = `${shellQuote(PING)} -c ${count} ${WAIT_A_SECOND} ${to.address}`;
  // "10 packets transmitted, 8 received, 20% packet loss, time 1840ms"
  const script = `{ for one in $(seq ${atOnce}); do ${ping} & done; wait; } |
  awk '/ packets transmitted/ { sent += $1; received += $4 } END { print sent + 0, received + 0 }'`;
  const { stdout, stderr } = await from.run(['sh', '-c', script], { timeoutMs: PINGS_TIMEOUT_MS });
  const [sent = 0, received = 0] = stdout.split(' ').map(Number);
  return {
    witness: `${count * atOnce} pings from ${from.name}`,
    holds: received < sent,
    detail: sent === 0 ? `ping failed: ${stderr.trim()}` : `${to.name} answered ${received} of ${sent}`,
  };
}

/** One ping to each of the others, all at once. */
export async function checkNoAnswers(
  { testbed }: FaultCall,
  host: string,
  others: readonly string[],
): Promise<Evidence> {
  // Otherwise a missing program would look like a cut.
  const script = `command -v ping > /dev/null || { echo "it has no ping" >&2; exit 127; }\n${pingEach(others.map((other) => testbed.host(other)))}`;
  const { stdout } = await testbed.host(host).run(['sh', '-c', script], { timeoutMs: TIMEOUT_MS });
  const answered = stdout.split('\n').filter((line) => line !== '');
  return {
    witness: `ping from ${host}`,
    holds: answered.length === 0,
    detail:
      answered.length === 0 ? `no answer from ${others.join(', ')}` : `answer from ${answered.join(', ')}`,
  };
}

/** Shell: pings all hosts at once and prints the names of those that answer. */
export function pingEach(hosts: readonly Pick<Host, 'name' | 'address'>[]): string {
  // Older records have the loopback address for an observer that is this machine. Every host answers that itself.
  const pings = hosts
    .filter(({ address }) => address !== '127.0.0.1')
    .map(
      ({ name, address }) =>
        `{ ping -n -q -c 1 ${WAIT_A_SECOND} ${address} > /dev/null 2>&1 && echo ${name}; } &`,
    );
  return [...pings, 'wait'].join('\n');
}

/** Shell scripts; both have $device and the variables of FIND_OWN_CONNECTION. */
export interface Rehearsal {
  /** Runs in the host's own network and only reads. May export variables for `attempt`. */
  readonly look: string;
  /** Runs in a temporary network namespace. */
  readonly attempt: string;
}

/**
 * Tries the commands of a fault on each host in a temporary network namespace, to find out whether its kernel and programs
 * support them.
 * @returns the error message of the first command that failed on each host; undefined if all succeeded
 */
export async function refusalOf(
  call: Pick<FaultCall, 'testbed' | 'topology'>,
  hosts: readonly string[],
  { look, attempt }: Rehearsal,
): Promise<string | undefined> {
  const inNamespace = shellQuote(['unshare', '--net', 'sh', '-eu', '-c', attempt]);
  return tryOnHosts(call, hosts, `export device ${OWN_CONNECTION_PARTS}\n${look}\n${inNamespace}`);
}

/**
 * For faults that take the whole interface down, which must not be the one that SSH uses.
 * @param check shell; has $device, and fails with a reason
 * @returns like `refusalOf`
 */
export async function refusalOfDown(
  call: Pick<FaultCall, 'testbed' | 'topology'>,
  hosts: readonly string[],
  check: string,
): Promise<string | undefined> {
  const shared = ':';
  const apart = `echo "SSH comes by its interface $device, which would be gone: ${USE_MANAGEMENT_NETWORK}"\nexit 1`;
  return tryOnHosts(call, hosts, `${chooseBySshDevice({ shared, apart })}\n${check}`);
}

async function tryOnHosts(
  { testbed, topology }: Pick<FaultCall, 'testbed' | 'topology'>,
  hosts: readonly string[],
  script: string,
): Promise<string | undefined> {
  const refusals = await Promise.all(
    hosts.map(async (host) => {
      const found = `${lookForDevice(addressOf(topology, host))}\n${FIND_OWN_CONNECTION}`;
      const argv = ['sh', '-eu', '-c', `exec 2>&1\n${YIELD}\n${found}\n${script}`];
      const { exitCode, stdout } = await testbed
        .host(host)
        .run(argv, { acceptExitCodes: ANY_EXIT_CODE, timeoutMs: TIMEOUT_MS });
      return exitCode === 0 ? [] : [`${host}: ${stdout.trim().split('\n')[0] || `exit code ${exitCode}`}`];
    }),
  );
  const all = refusals.flat();
  return all.length === 0 ? undefined : all.join('; ');
}
