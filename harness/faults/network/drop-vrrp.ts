// This fault drops only VRRP packets. Control-plane nodes that receive no adverts from each other all take the VIP.
import { missingRequirement } from '../../domain/facts.ts';
import type { Evidence } from '../../record/events.ts';
import { sleepFor } from '../../util/wait.ts';
import { type FaultCall, type FaultPlan, checkEachTarget } from '../fault.ts';
import { defineHostFault } from '../undo/on-host.ts';
import { capturePacketsWhile } from './capture.ts';
import { cutsBetween, DIRECTION_PARAMETER, directionsOf } from './network-cuts.ts';
import { checkDropCounters, whyNetworkFaultUnsupported } from './network-evidence.ts';
import { hostAddress, hostAndObserverNames, networkFaultTargets } from './network-hosts.ts';
import { interfaceDropRules } from './network-isolation.ts';
import {
  removeDropRulesScript,
  requireDeviceScript,
  addDropRulesScript,
  testChainRemovalScript,
} from './network-rules.ts';

/** The IP protocol number of VRRP (RFC 3768, section 5.2.4). */
const VRRP_PROTOCOL = 112;
const COMMAND_TIMEOUT_MS = 10_000;
/**
 * The listener waits this much longer than the advert interval (at least one second), because keepalived sends its adverts slightly late.
 */
const LISTEN_MARGIN_MS = 400;
const MAX_LISTEN_MS = 2_600;

export const dropVrrp = defineHostFault({
  name: 'drop-vrrp',
  summary: 'Drops VRRP adverts and nothing else.',
  parameters: {
    direction: {
      ...DIRECTION_PARAMETER,
      summary: 'adverts to drop: sent by the host (out), received by it (in) or both',
    },
  },
  effect: (plan) => ({
    cuts: cutsBetween(
      networkFaultTargets(plan),
      hostAndObserverNames(plan.topology),
      plan.params['direction'],
    ).map((cut) => ({
      ...cut,
      traffic: 'vrrp',
    })),
  }),
  unavailable: async (call) =>
    missingRequirement(call.topology, ['vrrp']) ??
    (await whyCannotCaptureVrrp(call)) ??
    whyNetworkFaultUnsupported(call, call.targets, {
      look: '',
      attempt: `iptables -t mangle -A OUTPUT -p ${VRRP_PROTOCOL} -j DROP`,
    }),
  scripts: (plan) => {
    const drops = interfaceDropRules(directionsOf(plan), ` -p ${VRRP_PROTOCOL}`);
    return plan.targets.map((host) => ({
      host,
      inject: `${requireDeviceScript(hostAddress(plan.topology, host))}\n${addDropRulesScript(plan.id, drops)}`,
      undo: removeDropRulesScript(plan.id),
      trial: testChainRemovalScript(plan.id),
    }));
  },
  evidence: async (call) => {
    const directions = directionsOf(call);
    const seen = await Promise.all(
      call.targets.flatMap((host) => [
        ...(directions.includes('out') ? [checkOutgoingVrrpDropped(call, host)] : []),
        ...(directions.includes('in') ? [checkIncomingVrrpDropped(call, host)] : []),
      ]),
    );
    return [
      ...(await Promise.all(call.targets.map((host) => checkDropCounters(call, host, directions)))),
      ...seen,
    ];
  },

  remains: checkEachTarget((call, host) => checkDropCounters(call, host, directionsOf(call))),
});

/**
 * Returns what the observer and the targets lack to collect evidence, or undefined. Hosts that holdfast did not install may not have the
 * programs.
 */
async function whyCannotCaptureVrrp(call: FaultCall): Promise<string | undefined> {
  const { topology, testbed } = call;
  const script = `for program in tcpdump socat ping timeout; do command -v $program > /dev/null || echo "has no $program"; done
[ "$(id -u)" = 0 ] || echo "captures nothing: it is not asked as root"`;
  const missing = await Promise.all(
    [topology.observer.name, ...call.targets].map(async (host) => {
      const { stdout } = await testbed
        .host(host)
        .run(['sh', '-c', script], { timeoutMs: COMMAND_TIMEOUT_MS });
      return stdout === '' ? [] : [`${host} ${stdout.trim().replaceAll('\n', ', ')}`];
    }),
  );
  return missing.flat().length === 0 ? undefined : missing.flat().join('; ');
}

/**
 * Captures the host's packets on the observer. Pings must arrive, which proves that the capture works, and VRRP packets must not. A standby
 * sends no adverts, so the check makes the host send dummy VRRP packets.
 */
async function checkOutgoingVrrpDropped(call: FaultCall, host: string): Promise<Evidence> {
  const { observer } = call.topology;
  const own = hostAddress(call.topology, host);
  const { adverts, pings } = await countCapturedPackets(
    call,
    observer.name,
    `src host ${own} and (icmp or ip proto ${VRRP_PROTOCOL})`,
    () =>
      runScriptOnHost(
        call,
        host,
        repeatCommandScript(
          `ping -n -q -c 1 -W 1 ${observer.address}\n${sendDummyVrrpCommand(observer.address)}`,
        ),
      ),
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
async function checkIncomingVrrpDropped(call: FaultCall, host: string): Promise<Evidence> {
  const own = hostAddress(call.topology, host);
  let listenerOutput = '';
  const { adverts } = await countCapturedPackets(
    call,
    host,
    `ip proto ${VRRP_PROTOCOL} and not src host ${own}`,
    async () => {
      [listenerOutput] = await Promise.all([
        runScriptOnHost(call, host, vrrpListenerScript(listenDurationMs(call))),
        runScriptOnHost(call, call.topology.observer.name, repeatCommandScript(sendDummyVrrpCommand(own))),
      ]);
    },
  );
  const [ownPackets = 0, otherBytes = 0] = listenerOutput.trim().split(' ').map(Number);
  return {
    witness: `listener on ${host}`,
    holds: adverts > 0 && ownPackets > 0 && otherBytes === 0,
    detail: `${adverts} VRRP packets arrived, and a listening process received ${otherBytes} bytes of them`,
  };
}

/** Returns a shell loop that runs a command four times, because a listener takes a while to start on a busy machine. */
function repeatCommandScript(command: string): string {
  return `for time in 1 2 3 4; do\nsleep 0.25\n${command}\ndone`;
}

const TEST_PACKET_PAYLOAD = 'holdfast';

/**
 * Returns a shell script that listens for VRRP. It prints how many of its own test packets it received, and how many bytes came from other
 * hosts.
 */
function vrrpListenerScript(lengthMs: number): string {
  return `heard=$(mktemp)
timeout ${(lengthMs / 1000).toFixed(1)} socat -u IP4-RECV:${VRRP_PROTOCOL} "OPEN:$heard" &
${repeatCommandScript(`printf ${TEST_PACKET_PAYLOAD} | socat -u - IP4-SENDTO:127.0.0.1:${VRRP_PROTOCOL}`)}
wait
own=$(grep -ao ${TEST_PACKET_PAYLOAD} "$heard" | wc -l)
echo "$own $(($(wc -c < "$heard") - ${TEST_PACKET_PAYLOAD.length} * own))"
rm "$heard"`;
}

/** Returns a shell command that sends a dummy VRRP packet. Errors are ignored, because the fault may block the packet. */
function sendDummyVrrpCommand(address: string): string {
  return `echo holdfast | socat -u - IP4-SENDTO:${address}:${VRRP_PROTOCOL} 2> /dev/null || true`;
}

/** Counts the VRRP and ICMP packets that a host captures while `send` runs, and for at least `listenDurationMs`. */
async function countCapturedPackets(
  call: FaultCall,
  host: string,
  filter: string,
  send: () => Promise<unknown>,
): Promise<{ readonly adverts: number; readonly pings: number }> {
  const wanted = { address: hostAddress(call.topology, host), filter };
  const lines = await capturePacketsWhile(call.testbed.host(host), wanted, () =>
    Promise.all([send(), sleepFor(listenDurationMs(call))]),
  );
  const packets = (protocol: string): number =>
    lines.filter((line) => line.includes(`proto ${protocol}`)).length;
  return { adverts: packets('VRRP'), pings: packets('ICMP') };
}

function listenDurationMs({ topology }: FaultPlan): number {
  const advertMs = Math.max(1, topology.keepalived?.advertIntervalS ?? 1) * 1000;
  return Math.min(MAX_LISTEN_MS, advertMs + LISTEN_MARGIN_MS);
}

async function runScriptOnHost({ testbed }: FaultCall, host: string, script: string): Promise<string> {
  return (await testbed.host(host).run(['sh', '-c', script], { timeoutMs: COMMAND_TIMEOUT_MS })).stdout;
}
