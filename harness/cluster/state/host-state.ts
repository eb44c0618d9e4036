// Reads the state of one host: the configuration that a scenario must leave unchanged, the start times of processes, and the inputs of the
// steady-state check. A single command prints all of it and holdfast does the parsing, because every process costs CPU time on the cluster
// under test.
import { balancerPidsScript } from '../../config/static-pods.ts';
import { LOWER_PRIORITY_COMMAND } from '../../hosts/host.ts';
import type { Testbed } from '../../hosts/provider.ts';
import {
  type ClusterComponent,
  type Description,
  CLUSTER_PROCESS_NAMES,
  isBalancerProgram,
  type ProcessName,
} from '../../domain/description.ts';
import { STATIC_POD_FOLDERS, DISTRIBUTION_UNITS } from '../../domain/distributions.ts';
import { hasVrrp, keepalivedConfPath, supervisorOf } from '../../domain/facts.ts';
import { VITALS_BOOT_KEY, VITALS_OOM_KILLS_KEY, VITALS_START_TIME_PREFIX } from '../../record/vitals-keys.ts';
import { CPU_TICKS_PER_SECOND } from '../../util/processes/cpu-time.ts';
import { parseOutputSections } from '../sections.ts';
import { KEEPALIVED_CONF_SHELL_FUNCTION } from '../survey/keepalived-reader.ts';
import {
  ETCD_LINKS_SECTION,
  type EtcdPeerLinkState,
  etcdLinksScript,
  parseEtcdLinkState,
} from './etcd-links.ts';
import { HOST_NETWORK_SCRIPT, networkFingerprint, joinSorted } from './host-network.ts';
import { parseVipArpState, type VipArpState, vipArpStateScript } from './vip-neighbours.ts';

const TRACKED_SERVICES = [
  'containerd.service',
  'docker.service',
  'crio.service',
  'kubelet.service',
  'etcd.service',
  'keepalived.service',
  'rsyslog.service',
  'holdfast-guard.service',
];
/** Restarts of these services are not recorded. */
const SERVICES_WITH_IGNORED_RESTARTS: readonly string[] = ['rsyslog.service'];
const UNIT_PROPERTIES = [
  'Id',
  'LoadState',
  'ActiveState',
  'UnitFileState',
  'ExecMainStartTimestampMonotonic',
];

/**
 * Matches mounts that come and go with pods, processes, login sessions and snaps. Some distributions use other paths, such as
 * /run/k3s/containerd.
 */
const TRANSIENT_MOUNT_PATTERN =
  /^\/(proc|sys|snap\/|run\/(user|credentials|snapd|(ipc|uts|pid)ns)|(run|var)\/(.*\/)?(kubelet|containerd|docker|crio|containers|netns|calico|cilium))/;

/** The kernel truncates process names to this length. */
export const MAX_PROCESS_NAME_LENGTH = 15;

/** A part that can be read alone, with a fraction of the CPU time. `vip` includes keepalived.conf. */
export type HostStatePart = 'vip' | 'kubelet' | 'containers';

/** Returns the POSIX sh script whose output `parseHostState` parses. */
export function hostStateScript(topology: Description, part?: HostStatePart): string {
  const names = processesWithoutUnit(topology).map((name) => name.slice(0, MAX_PROCESS_NAME_LENGTH));
  const parts: Readonly<Record<HostStatePart, string>> = {
    vip: `${vipArpStateScript(topology.vip.address)}
${hasVrrp(topology) ? `${KEEPALIVED_CONF_SHELL_FUNCTION}\necho '@@ keepalived.conf'; keepalived_conf ${keepalivedConfPath(topology)}; echo` : ''}`,
    kubelet: `echo '@@ services'; systemctl show ${trackedServicesFor(topology).join(' ')} -p ${UNIT_PROPERTIES.join(' -p ')}
echo '@@ boot'; cat /proc/1/stat /proc/sys/kernel/random/boot_id /proc/uptime
echo '@@ clock'; cat /proc/stat
echo '@@ processes'; grep -hE '^[0-9]+ .(${names.join('|')}). ' /proc/[0-9]*/stat
${balancerStatScript(topology)}`,
    containers: `echo '@@ containers'; grep -hoE '[0-9a-f]{64}' /proc/[0-9]*/cgroup | sort -u`,
  };
  const scripts = part ? [parts[part]] : [...Object.values(parts), remainingStateScript(topology)];
  return ['exec 2> /dev/null', LOWER_PRIORITY_COMMAND, ...scripts, 'true'].join('\n');
}

function remainingStateScript(topology: Description): string {
  return `${HOST_NETWORK_SCRIPT}
${etcdLinksScript(topology)}
echo '@@ limits'; grep -H . /sys/fs/cgroup/cpu/cpu.cfs_*_us /sys/fs/cgroup/memory/memory.limit_in_bytes /sys/fs/cgroup/cpu.max /sys/fs/cgroup/memory.max
echo '@@ failed units'; systemctl list-units --failed --no-legend --plain
echo '@@ mounts'; cat /proc/1/mounts
echo '@@ files'; printf '%s\\n' /etc/systemd/system/*holdfast*
echo '@@ OOM kills'
group=/sys/fs/cgroup
if [ ! -e /run/systemd/container ]; then grep '^oom_kill ' /proc/vmstat
elif [ -e $group/memory.events ]; then grep '^oom_kill ' $group/memory.events
else find $group/memory -name memory.oom_control -exec grep -h '^oom_kill ' {} +; fi
echo '@@ manifests'; cksum ${STATIC_POD_FOLDERS.map((folder) => `${folder}/*`).join(' ')}`;
}

/** The balancer is not found by its name alone, because ingress controllers and applications run the same program. */
function balancerStatScript(topology: Description): string {
  const [balancer] = balancersWithoutUnit(topology);
  if (!balancer || !isBalancerProgram(balancer.program)) return '';
  const pids = balancerPidsScript(balancer.program, balancer.supervisor === 'static-pod');
  return `for pid in $(${pids}); do cat /proc/$pid/stat; done`;
}

function balancersWithoutUnit({ cluster }: Description): readonly ClusterComponent[] {
  return cluster.components.filter(
    ({ program, supervisor }) => isBalancerProgram(program) && supervisor !== 'systemd',
  );
}

export interface HostState {
  /** The normalized text of each aspect of the host's configuration, such as "routes" or "mounts". */
  readonly parts: Readonly<Record<string, string>>;
  /**
   * Values that change when something restarts, with these keys:
   * - boot: the kernel's boot ID and the start time of process 1. Both are needed, because containers share their machine's boot ID, and on
   * a machine process 1 always starts at the same time.
   * - a unit's name: the start time of its main process, in microseconds on CLOCK_MONOTONIC, or the unit's state if it is not active.
   * - the name of a process without a unit, such as a static pod: its start times in clock ticks since boot.
   * - OOM kills: the kernel's count on a machine, or the cgroup's count in a container.
   */
  readonly lives: Readonly<Record<string, string>>;
  /** IDs of the containers with running processes. */
  readonly containers: readonly string[];
  readonly vip: VipArpState;
  readonly etcdLinks?: EtcdPeerLinkState;
  readonly kubelet: KubeletAge;
  /** The text of keepalived.conf, or an empty string if the host has no keepalived. */
  readonly keepalivedConf: string;
}

/** How long kubelet has been running. If kubelet is embedded in another program, the host's uptime is used instead. */
interface KubeletAge {
  readonly ageS: number;
  /** The time on the host's clock, in seconds since 1970. */
  readonly nowS: number;
}

/** The state of each host, by host name. */
export type HostStates = ReadonlyMap<string, HostState>;

/**
 * @param only the names of the hosts to inspect; by default, all hosts
 * @param part if given, the other values of each state are meaningless
 * @throws CommandError if a host is unreachable
 */
export async function readHostStates(
  { hosts, descriptor: { topology } }: Testbed,
  only?: readonly string[],
  part?: HostStatePart,
): Promise<HostStates> {
  const stdin = hostStateScript(topology, part);
  const states = new Map<string, HostState>();
  const waiting = hosts.filter(({ name }) => only?.includes(name) ?? true);
  const inspectNext = async (): Promise<void> => {
    for (let host = waiting.shift(); host; host = waiting.shift()) {
      const { stdout } = await host.run(['sh', '-s'], { stdin, timeoutMs: 20_000 });
      states.set(host.name, parseHostState(stdout, host.address, topology));
    }
  };
  // Only two hosts are inspected at a time. On a machine that runs the whole cluster, inspecting all hosts in parallel would interrupt the
  // API.
  await Promise.all([inspectNext(), inspectNext()]);
  return states;
}

/** @param output the output of `hostStateScript` */
export function parseHostState(output: string, address: string, topology: Description): HostState {
  const sections = parseOutputSections(output);
  const linesOf = (title: string): readonly string[] =>
    (sections.get(title) ?? '').split('\n').filter((line) => line !== '');
  const services = (sections.get('services') ?? '').split('\n\n').map(parseUnitProperties);
  const host = topology.hosts.find((plan) => plan.address === address)?.name;
  const balancers = balancersWithoutUnit(topology).flatMap((one) => (one.host === host ? one.program : []));
  return {
    parts: { ...networkFingerprint(linesOf, address, topology), ...systemFingerprint(linesOf, services) },
    lives: parseRestartMarkers(linesOf, services, [...processesWithoutUnit(topology), ...balancers]),
    containers: linesOf('containers'),
    vip: parseVipArpState(sections, address, topology.vip.address),
    etcdLinks: parseEtcdLinkState(linesOf(ETCD_LINKS_SECTION), topology.vip.address),
    kubelet: kubeletAge(linesOf, services),
    keepalivedConf: sections.get('keepalived.conf') ?? '',
  };
}

type LinesOfSection = (title: string) => readonly string[];
type StringProperties = Readonly<Record<string, string>>;

function systemFingerprint(linesOf: LinesOfSection, services: readonly StringProperties[]): StringProperties {
  const mounts = linesOf('mounts').map((line) => line.split(' '));
  return {
    units: joinSorted(
      services.map(
        ({ Id = '', ActiveState = '', UnitFileState = '' }) => `${Id} ${ActiveState} ${UnitFileState}`,
      ),
    ),
    'failed units': joinSorted(linesOf('failed units')),
    mounts: joinSorted(
      mounts.flatMap(([, path = '', type]) =>
        TRANSIENT_MOUNT_PATTERN.test(path) ? [] : [`${path} ${type ?? ''}`],
      ),
    ),
    // If the glob matches no file, the shell prints the glob itself.
    'files of holdfast': joinSorted(linesOf('files').filter((path) => !path.includes('*'))),
    manifests: joinSorted(linesOf('manifests')),
    limits: joinSorted(linesOf('limits')),
  };
}

function parseRestartMarkers(
  linesOf: LinesOfSection,
  services: readonly StringProperties[],
  withoutUnit: readonly ProcessName[],
): StringProperties {
  const [init = '', bootId = ''] = linesOf('boot');
  const lives: Record<string, string> = { [VITALS_BOOT_KEY]: `${parseProcessStat(init).since} ${bootId}` };
  for (const {
    Id = '',
    LoadState,
    ActiveState = '',
    ExecMainStartTimestampMonotonic: since = '',
  } of services) {
    if (LoadState !== 'loaded' || SERVICES_WITH_IGNORED_RESTARTS.includes(Id)) continue;
    lives[Id] = ActiveState === 'active' ? `active ${VITALS_START_TIME_PREFIX} ${since}` : ActiveState;
  }
  const processes = linesOf('processes').map(parseProcessStat);
  for (const process of withoutUnit) {
    const own = processes.filter(({ name }) => name === process.slice(0, MAX_PROCESS_NAME_LENGTH));
    // For programs that fork under their own name, such as keepalived, only the parent process counts.
    const parents = own.filter(({ parent }) => !own.some(({ pid }) => pid === parent));
    const times = parents.map(({ since }) => Number(since)).sort((one, other) => one - other);
    if (times.length > 0)
      lives[process] = times.map((since) => `${VITALS_START_TIME_PREFIX} ${since}`).join(', ');
  }
  const kills = linesOf('OOM kills').map((line) => Number(line.split(' ')[1]));
  if (kills.length > 0) lives[VITALS_OOM_KILLS_KEY] = String(kills.reduce((sum, one) => sum + one, 0));
  return lives;
}

function kubeletAge(linesOf: LinesOfSection, services: readonly StringProperties[]): KubeletAge {
  const [init = '', , uptime = ''] = linesOf('boot');
  const uptimeS = Number(uptime.split(' ')[0]);
  // btime is the boot time in seconds since 1970; see proc(5).
  const btime = linesOf('clock').find((line) => line.startsWith('btime '));
  const unit = services.find(({ Id }) => Id === 'kubelet.service');
  const child = linesOf('processes')
    .map(parseProcessStat)
    .find(({ name }) => name === 'kubelet');
  const startedS =
    unit?.['ActiveState'] === 'active'
      ? Number(unit['ExecMainStartTimestampMonotonic']) / 1e6
      : Number((child ?? parseProcessStat(init)).since) / CPU_TICKS_PER_SECOND;
  return { ageS: uptimeS - startedS, nowS: Number(btime?.split(' ')[1]) + uptimeS };
}

function processesWithoutUnit(topology: Description): readonly ProcessName[] {
  return CLUSTER_PROCESS_NAMES.filter(
    (process) => !isBalancerProgram(process) && supervisorOf(process, topology) !== 'systemd',
  );
}

/** Includes the units of distributions that run several components in one service, such as k3s, and the balancer's unit. */
function trackedServicesFor({ cluster }: Description): readonly string[] {
  const used = DISTRIBUTION_UNITS.filter((parent) => cluster.components.some(({ unit }) => unit === parent));
  const balancers = cluster.components.flatMap(({ program, unit }) =>
    isBalancerProgram(program) ? (unit ?? []) : [],
  );
  return [...new Set([...TRACKED_SERVICES, ...[...used, ...balancers].map((unit) => `${unit}.service`)])];
}

interface ProcessStat {
  readonly pid: string;
  readonly name: string;
  readonly parent: string;
  /** The start time, in clock ticks since boot. */
  readonly since: string;
}

/** Parses a line of /proc/<pid>/stat, "<pid> (<name>) <state> <parent> …". The start time is field 22; see proc(5). */
function parseProcessStat(line: string): ProcessStat {
  const [, pid = '', name = '', rest = ''] = /^(\d+) \((.*)\) (.*)$/.exec(line) ?? [];
  const fields = rest.split(' ');
  return { pid, name, parent: fields[1] ?? '', since: fields[19] ?? '' };
}

/** Parses the properties of a unit from the output of `systemctl show`. */
function parseUnitProperties(text: string): StringProperties {
  return Object.fromEntries(
    text.split('\n').flatMap((line) => {
      const at = line.indexOf('=');
      return at < 0 ? [] : [[line.slice(0, at), line.slice(at + 1)]];
    }),
  );
}
