// This fault drops only VRRP packets. Control-plane nodes that receive no adverts from each other all take the VIP.
import { missingRequirement } from '../../domain/facts.ts';
import type { Evidence } from '../../record/events.ts';
import { letTimePass } from '../../util/wait.ts';
import { type FaultCall, type FaultPlan, onEachTarget } from '../fault.ts';
import { onHosts } from '../undo/on-host.ts';
import { captureWhile } from './capture.ts';
import { cutsBetween, DIRECTION_PARAMETER, waysOf } from './network-cuts.ts';
import { checkDropCounters, refusalOf } from './network-evidence.ts';
import { addressOf, machinesOf, ownTargets } from './network-hosts.ts';
import { dropsOnInterface } from './network-isolation.ts';
import { clearDrops, findDevice, layDrops, tryClearing } from './network-rules.ts';

/** The IP protocol number of VRRP (RFC 3768, section 5.2.4). */
const VRRP_PROTOCOL = 112;
const TIMEOUT_MS = 10_000;
/**
 * The listener waits this much longer than the advert interval (at least one second), because keepalived sends its adverts slightly late.
 */
const LISTEN_EXTRA_MS = 400;
const LISTEN_MOST_MS = 2_600;

export const dropVrrp = onHosts({
  name: 'drop-vrrp',
  summary: 'Drops VRRP adverts and nothing else.',
  parameters: {
    direction: {
      ...DIRECTION_PARAMETER,
      summary: 'adverts to drop: sent by the host (out), received by it (in) or both',
    },
  },
  effect: (plan) => ({
    cuts: cutsBetween(ownTargets(plan), machinesOf(plan.topology), plan.params['direction']).map((cut) => ({
      ...cut,
      traffic: 'vrrp',
    })),
  }),
  unavailable: async (call) =>
    missingRequirement(call.topology, ['vrrp']) ??
    (await witnessMissing(call)) ??
    refusalOf(call, call.targets, {
      look: '',
      attempt: `iptables -t mangle -A OUTPUT -p ${VRRP_PROTOCOL} -j DROP`,
    }),
  scripts: (plan) => {
    const drops = dropsOnInterface(waysOf(plan), ` -p ${VRRP_PROTOCOL}`);
    return plan.targets.map((host) => ({
      host,
      inject: `${findDevice(addressOf(plan.topology, host))}\n${layDrops(plan.id, drops)}`,
      undo: clearDrops(plan.id),
      trial: tryClearing(plan.id),
    }));
  },
  evidence: async (call) => {
    const ways = waysOf(call);
    const seen = await Promise.all(
      call.targets.flatMap((host) => [
        ...(ways.includes('out') ? [checkAdvertsSent(call, host)] : []),
        ...(ways.includes('in') ? [checkAdvertsReceived(call, host)] : []),
      ]),
    );
    return [...(await Promise.all(call.targets.map((host) => checkDropCounters(call, host, ways)))), ...seen];
  },

  remains: onEachTarget((call, host) => checkDropCounters(call, host, waysOf(call))),
});

/**
 * Returns what the observer and the targets lack to collect evidence, or undefined. Hosts that holdfast did not install may not have the
 * programs.
 */
async function witnessMissing(call: FaultCall): Promise<string | undefined> {
  const { topology, testbed } = call;
  const script = `for program in tcpdump socat ping timeout; do command -v $program > /dev/null || echo "has no $program"; done
[ "$(id -u)" = 0 ] || echo "captures nothing: it is not asked as root"`;
  const missing = await Promise.all(
    [topology.observer.name, ...call.targets].map(async (host) => {
      const { stdout } = await testbed.host(host).run(['sh', '-c', script], { timeoutMs: TIMEOUT_MS });
      return stdout === '' ? [] : [`${host} ${stdout.trim().replaceAll('\n', ', ')}`];
    }),
  );
  return missing.flat().length === 0 ? undefined : missing.flat().join('; ');
}

/**
 * Captures the host's packets on the observer. Pings must arrive, which proves that the capture works, and VRRP packets must not. A standby
 * sends no adverts, so the check makes the host send dummy VRRP packets.
 */
async function checkAdvertsSent(call: FaultCall, host: string): Promise<Evidence> {
  const { observer } = call.topology;
  const own = addressOf(call.topology, host);
  const { adverts, pings } = await captured(
    call,
    observer.name,
    `src host ${own} and (icmp or ip proto ${VRRP_PROTOCOL})`,
    () =>
      run(call, host, repeated(`ping -n -q -c 1 -W 1 ${observer.address}\n${sendVrrp(observer.address)}`)),
  );
  return {
    witness: `capture on ${observer.name}`,
    holds: adverts === 0 && pings > 0,
    detail: `received ${adverts} VRRP and ${pings} ICMP packets from ${host}`,
  };
}

/**
 * Checks that VRRP packets reach the host's interface, but not a process that listens on the host. Packets from the host itself prove that
 * the listener works.
 */
async function checkAdvertsReceived(call: FaultCall, host: string): Promise<Evidence> {
  const own = addressOf(call.topology, host);
  let ear = '';
  const { adverts } = await captured(
    call,
    host,
    `ip proto ${VRRP_PROTOCOL} and not src host ${own}`,
    async () => {
      [ear] = await Promise.all([
        run(call, host, listenToVrrp(listeningMs(call))),
        run(call, call.topology.observer.name, repeated(sendVrrp(own))),
      ]);
    },
  );
  const [ownPackets = 0, otherBytes = 0] = ear.trim().split(' ').map(Number);
  return {
    witness: `listener on ${host}`,
    holds: adverts > 0 && ownPackets > 0 && otherBytes === 0,
    detail: `${adverts} VRRP packets arrived, and a listening process received ${otherBytes} bytes of them`,
  };
}

/** Returns a shell loop that runs a command four times, because a listener takes a while to start on a busy machine. */
function repeated(command: string): string {
  return `for time in 1 2 3 4; do\nsleep 0.25\n${command}\ndone`;
}

const MARKER = 'holdfast';

/**
 * Returns a shell script that listens for VRRP. It prints how many of its own test packets it received, and how many bytes came from other
 * hosts.
 */
function listenToVrrp(lengthMs: number): string {
  return `heard=$(mktemp)
timeout ${(lengthMs / 1000).toFixed(1)} socat -u IP4-RECV:${VRRP_PROTOCOL} "OPEN:$heard" &
${repeated(`printf ${MARKER} | socat -u - IP4-SENDTO:127.0.0.1:${VRRP_PROTOCOL}`)}
wait
own=$(grep -ao ${MARKER} "$heard" | wc -l)
echo "$own $(($(wc -c < "$heard") - ${MARKER.length} * own))"
rm "$heard"`;
}

/** Returns a shell command that sends a dummy VRRP packet. Errors are ignored, because the fault may block the packet. */
function sendVrrp(address: string): string {
  return `echo holdfast | socat -u - IP4-SENDTO:${address}:${VRRP_PROTOCOL} 2> /dev/null || true`;
}

/** Counts the VRRP and ICMP packets that a host captures while `send` runs, and for at least `listenDurationMs`. */
async function captured(
  call: FaultCall,
  host: string,
  filter: string,
  send: () => Promise<unknown>,
): Promise<{ readonly adverts: number; readonly pings: number }> {
  const wanted = { address: addressOf(call.topology, host), filter };
  const lines = await captureWhile(call.testbed.host(host), wanted, () =>
    Promise.all([send(), letTimePass(listeningMs(call))]),
  );
  const packets = (protocol: string): number =>
    lines.filter((line) => line.includes(`proto ${protocol}`)).length;
  return { adverts: packets('VRRP'), pings: packets('ICMP') };
}

function listeningMs({ topology }: FaultPlan): number {
  const advertMs = Math.max(1, topology.keepalived?.advertIntervalS ?? 1) * 1000;
  return Math.min(LISTEN_MOST_MS, advertMs + LISTEN_EXTRA_MS);
}

async function run({ testbed }: FaultCall, host: string, script: string): Promise<string> {
  return (await testbed.host(host).run(['sh', '-c', script], { timeoutMs: TIMEOUT_MS })).stdout;
}
