// Reads the hosts that can hold the VIP: which host holds it now, and whether each host could serve clients after a takeover.
import { parseKeepalivedConf } from '../../config/keepalived/keepalived-conf.ts';
import { type Description, type HostPlan, vipCandidateHosts } from '../../domain/description.ts';
import {
  balancerPortOf,
  hasVipHolder,
  hasVrrp,
  bracketIfIpv6,
  keepalivedConfPath,
} from '../../domain/facts.ts';
import { type Health, type VipHostState, isUnread } from '../../domain/snapshot.ts';
import { priorityForScriptResults, type TrackScript, type VrrpInstance } from '../../domain/vrrp.ts';
import { USER_AGENT } from '../../util/user-agent.ts';
import { KEEPALIVED_CONF_SHELL_FUNCTION } from '../survey/keepalived-reader.ts';
import type { HostScriptRunner } from './hosts.ts';

type OutputSections = ReadonlyMap<string, string>;

const CURL_TIMEOUT_CODE = '28';

/**
 * A script that prints keepalived's state changes from its log. The log is the only safe source: running a check script may have side
 * effects, and the signal that dumps keepalived's state writes the password to a file.
 */
const KEEPALIVED_LOG_SCRIPT = `echo '@@ log'
pids=$(grep -hE '^[0-9]+ .keepalived. ' /proc/[0-9]*/stat | cut -d ' ' -f 1)
for pid in $pids; do
  container=$(grep -oE '[0-9a-f]{64}' /proc/$pid/cgroup | tail -n 1)
  started=$(($(sed -n 's/^btime //p' /proc/stat) + $(cut -d ' ' -f 22 /proc/$pid/stat) / 100 - 1))
  tail -n 2000 /var/log/containers/*-"$container".log ||
    timeout 5 journalctl --quiet --output cat --lines 2000 --since "@$started" _PID=$pid
done | grep -E 'Entering [A-Z]+ STATE|VRRP_Script'`;

export async function readVipCandidateStates(hosts: HostScriptRunner): Promise<readonly VipHostState[]> {
  const { topology } = hosts;
  if (!hasVipHolder(topology)) return [];
  const script = vipCandidateScript(topology);
  const read = await Promise.all(
    vipCandidateHosts(topology).map(async (plan) => {
      const sections = await hosts.read(plan.name, script(plan));
      return {
        plan,
        sections,
        instance: isUnread(sections) ? undefined : findVipInstance(sections, plan, topology),
      };
    }),
  );
  // If no host's keepalived.conf appears to contain the VIP, holdfast probably cannot parse the syntax, so a missing VIP is not reported.
  const isUnderstood = read.some(({ instance }) => instance !== undefined);
  return read.map(({ plan: { name: host }, sections, instance }): VipHostState => {
    if (isUnread(sections)) return { host, holds: false, isCandidate: true, health: sections };
    const holds = (sections.get('address') ?? '').includes(topology.vip.address);
    const out = (broken: string): VipHostState => ({ host, holds, isCandidate: false, health: { broken } });
    const absence = vipManagerProblem(sections, topology);
    if (absence !== undefined) return out(absence);
    if (isUnderstood && !instance) return out('does not have the VIP in its keepalived.conf');
    const { priority, failing = [] } = instance
      ? effectivePriorityFromLog(instance, sections.get('log') ?? '')
      : {};
    const checkProblem = failing.length > 0 ? `fails keepalived's check ${failing.join(', ')}` : undefined;
    if (instance && priority === undefined) return out(checkProblem ?? 'has keepalived in the state FAULT');
    const health = healthOfCandidate(sections, topology, checkProblem);
    return { host, holds, isCandidate: true, ...(priority !== undefined && { priority }), health };
  });
}

function vipCandidateScript(topology: Description): (plan: HostPlan) => string {
  const { vip, cluster } = topology;
  const port = proxyPort(topology);
  const keepalivedScript = `${KEEPALIVED_CONF_SHELL_FUNCTION}
echo '@@ keepalived.conf'; keepalived_conf ${keepalivedConfPath(topology)}; echo
${KEEPALIVED_LOG_SCRIPT}`;
  // The listening sockets are printed too, because a proxy that listens only on the VIP cannot be tested on a standby.
  const proxyScript = ({ address }: HostPlan): string => `echo '@@ proxy'
curl -sk --noproxy '*' -m 3 -A ${USER_AGENT} -o /dev/null https://${bracketIfIpv6(address)}:${port}/readyz; echo $?
echo '@@ sockets'; cat /proc/net/tcp /proc/net/tcp6 | awk '$4 == "0A" { print $2 }'`;
  return (plan) => `exec 2> /dev/null
echo '@@ address'; ip -oneline address show to ${vip.address}
echo '@@ processes'; grep -hE '^[0-9]+ .${cluster.vip.by}. ' /proc/[0-9]*/stat
${hasVrrp(topology) ? keepalivedScript : ''}
${port === undefined ? '' : proxyScript(plan)}`;
}

function proxyPort(topology: Description): number | undefined {
  return topology.cluster.balancer && balancerPortOf(topology);
}

/**
 * Returns a problem if the program that manages the VIP is stopped or paused. Talos is exempt, because it has no separate process for the
 * VIP.
 */
function vipManagerProblem(sections: OutputSections, { cluster: { vip } }: Description): string | undefined {
  if (vip.by === 'Talos') return undefined;
  const states = [...(sections.get('processes') ?? '').matchAll(/\) (\w) /g)].map(([, state]) => state);
  if (states.every((state) => state === 'Z')) return `does not run ${vip.by}`;
  return states.includes('T') ? `has a ${vip.by} that is paused` : undefined;
}

function findVipInstance(
  sections: OutputSections,
  plan: HostPlan,
  topology: Description,
): VrrpInstance | undefined {
  const place = { host: plan.name, address: plan.address, file: keepalivedConfPath(topology) };
  return parseKeepalivedConf(sections.get('keepalived.conf') ?? '', place).find(({ virtualAddresses }) =>
    virtualAddresses.some((address) => address.split('/')[0] === topology.vip.address),
  );
}

/**
 * Derives an instance's effective priority and failing checks from keepalived's log. keepalived logs only changes, so a check without a log
 * line counts as passing.
 * @returns no priority if the instance is in the FAULT state
 */
function effectivePriorityFromLog(
  instance: VrrpInstance,
  log: string,
): { priority?: number | undefined; failing?: string[] } {
  const last = (...words: readonly string[]): string =>
    log.split('\n').findLast((line) => words.every((word) => line.includes(word))) ?? '';
  const isFailing = ({ name, reverse = false }: TrackScript): boolean => {
    const [, outcome] = /\) (succeeded|failed|timed.out)/.exec(last(`VRRP_Script(${name})`)) ?? [];
    return outcome !== undefined && (outcome === 'succeeded') === reverse;
  };
  const failing = instance.trackScripts.filter(isFailing).map(({ name }) => name);
  if (last(`(${instance.name})`, 'Entering').includes('FAULT')) return { failing };
  const priority = priorityForScriptResults(
    instance,
    (script) => isFailing(script) === (script.reverse ?? false),
  );
  return { priority, failing };
}

function healthOfCandidate(
  sections: OutputSections,
  topology: Description,
  checkProblem: string | undefined,
): Health {
  const broken = proxyProblem(sections, topology) ?? checkProblem;
  if (broken === undefined) return 'healthy';
  const isTimeout = checkProblem === undefined && sections.get('proxy')?.trim() === CURL_TIMEOUT_CODE;
  return { broken, ...(isTimeout && { cause: 'timeout' }) };
}

function proxyProblem(sections: OutputSections, topology: Description): string | undefined {
  const port = proxyPort(topology);
  const code = sections.get('proxy')?.trim();
  if (port === undefined || code === '0') return undefined;
  const socket = `:${port.toString(16).toUpperCase().padStart(4, '0')}\n`;
  if (!sections.get('sockets')?.includes(socket)) return `has no proxy on port ${port}`;
  // Exit code 7 means that the proxy listens on another address, and 127 that the host has no curl. Neither proves a problem.
  return code === '7' || code === '127' ? undefined : `has a proxy on port ${port} that reaches no apiserver`;
}
