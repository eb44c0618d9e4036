// Collects the facts about one host of an existing cluster with a single read-only script.
import { posix } from 'node:path';
import { staticPodPidsScript } from '../../config/static-pods.ts';
import type { Host } from '../../hosts/host.ts';
import { IN_PERSISTENT_POD_TEST } from '../../hosts/pod-access/host-access.ts';
import { CONTROL_PLANE_PROGRAMS } from '../../domain/control-plane-pods.ts';
import type { KubeletAccess, ProcessName } from '../../domain/description.ts';
import {
  type Distribution,
  DISTRIBUTIONS,
  STATIC_POD_FOLDERS,
  DISTRIBUTION_UNITS,
} from '../../domain/distributions.ts';
import { FIND_KUBECONFIG_SHELL, PRINT_SERVERS_SHELL } from '../../domain/facts.ts';
import { parseOutputSections } from '../sections.ts';
import { KEEPALIVED_CONF_SHELL_FUNCTION } from './keepalived-reader.ts';
import {
  parseOpenShiftConfigFlags,
  parseStaticPodManifest,
  type RunningProgram,
  type StaticPod,
} from './manifests.ts';
import {
  parseRunningBalancers,
  RUNNING_BALANCERS_SCRIPT,
  type RunningBalancer,
} from './running-balancers.ts';

export interface HostSurvey {
  /** The host's name in the inventory. */
  readonly name: string;
  readonly hostname: string;
  readonly isRoot: boolean;
  readonly isContainer: boolean;
  /** The host's IPv4 addresses with their prefix lengths, such as "10.0.0.11/24". */
  readonly addresses: readonly string[];
  /** The active systemd units, without the ".service" suffix. */
  readonly units: readonly string[];
  /** The marker files found on the host, which identify its distribution. */
  readonly marks: readonly string[];
  /** The components that the k3s configuration disables on this server. */
  readonly disabled?: readonly string[];
  /** The tools in `HOST_TOOLS` that are not installed. */
  readonly missing: readonly string[];
  /** The host's static pods. */
  readonly pods: readonly StaticPod[];
  /**
   * The cluster's programs that run on the host, including programs that are embedded in another process but have their own settings files.
   */
  readonly programs: Readonly<Partial<Record<ProcessName, RunningProgram>>>;
  /** The flags of an apiserver that is embedded in another process, taken from its log. Such an apiserver listens behind a proxy. */
  readonly loggedApiserver?: RunningProgram;
  /** The server URL in the administrator's kubeconfig on this host. */
  readonly server?: string;
  /** The kubeconfig and server URL that the host's kubelet uses. */
  readonly kubeletAccess?: KubeletAccess;
  /** The text of each keepalived.conf, by path. */
  readonly keepalivedConfs: Readonly<Record<string, string>>;
  /** The iptables or nftables rules that redirect one port to another. */
  readonly redirects: readonly string[];
  /** The HAProxy and nginx processes of the host, whatever they serve. */
  readonly balancers?: readonly RunningBalancer[];
  /** The units haproxy and nginx, if they start at boot. */
  readonly enabledBalancers?: readonly string[];
  /**
   * Whether the host can run timers that heal faults even if holdfast dies. This needs a recent systemd, or a pod that stays on the host.
   */
  readonly hasTimers: boolean;
}

/** The tools that faults and monitors run on hosts. Each tool is checked again where it is used. */
const HOST_TOOLS = 'ip iptables tc arping arptables tcpdump conntrack curl pgrep flock systemd-run';

/** The systemd version of CentOS 7. Timers without a unit file exist since version 218. */
export const MIN_SYSTEMD_VERSION = 219;

/** The programs whose flags, environment and configuration are read, because the expected failover times depend on them. */
const PROGRAMS_READ_IN_FULL = [...CONTROL_PLANE_PROGRAMS, 'etcd', 'kube-vip'] as const;
/** Only the command line of these programs is read, because their configuration files may contain secrets. */
const PROGRAMS_READ_BY_CMDLINE = ['kubelet', 'containerd', 'keepalived'] as const;

const ALL_DISTRIBUTIONS: readonly Distribution[] = Object.values(DISTRIBUTIONS);
const DISTRIBUTION_MARKER_FILES = ALL_DISTRIBUTIONS.flatMap(({ marks, workerMark = '' }) => [
  ...marks,
  workerMark,
]).filter((mark) => mark.startsWith('/'));

/** kube-vip uses this kubeconfig by default if the file exists in its container. */
const KUBEADM_ADMIN_KUBECONFIG = DISTRIBUTIONS.kubeadm.kubeconfig;

/**
 * Shell functions that print a process's command line, its configuration file as the process sees it, and selected environment variables.
 * Other variables may contain secrets.
 */
const DESCRIBE_PROCESS_SCRIPT = `option() { awk -v name="$1" '$0 ~ "^(" name ")=" { sub(/^[^=]*=/, ""); print } named { print } { named = $0 ~ "^(" name ")$" }' | tail -n 1; }
describe() { [ -n "$2" ] || return 0
words=$(tr '\\0' '\\n' < "/proc/$2/cmdline"); section "process $1"; printf '%s\\n' "$words"
[ "$3" != briefly ] || return 0
if vars=$(2> /dev/null tr '\\0' '\\n' < "/proc/$2/environ"); then section "environment $1"
  vars=$(printf '%s\\n' "$vars" | grep -E '^(ETCD_(NAME|DATA_DIR|ELECTION_TIMEOUT|CONFIG_FILE|LISTEN_[A-Z_]+)|vip_[a-z]+|address|KUBERNETES_SERVICE_HOST|k8s_config_file|bgp_(enable|hold_time)|control_plane_health_check_[a-z_]+)='); printf '%s\\n' "$vars"
  [ "$1" != kube-vip ] || [ ! -e /proc/$2/root${KUBEADM_ADMIN_KUBECONFIG} ] || echo k8s_config_file=${KUBEADM_ADMIN_KUBECONFIG}; fi
file=$(printf '%s\\n' "$words" | option '--?(openshift-)?config(-file)?')
[ -n "$file" ] || file=$(printf '%s\\n' "$vars" | sed -n 's/^ETCD_CONFIG_FILE=//p')
case $file in '') return 0 ;; /*) file="/proc/$2/root$file" ;; *) file="/proc/$2/cwd/$file" ;; esac
[ ! -r "$file" ] || { section "config $1"; cat "$file"; echo; }
}`;

const KUBELET_KUBECONFIG_PATHS = ALL_DISTRIBUTIONS.flatMap(
  ({ kubeletKubeconfig = [] }) => kubeletKubeconfig,
).join(' ');

const MANIFEST_GLOBS = STATIC_POD_FOLDERS.map((folder) => `${folder}/*`).join(' ');

/** Shell commands that print the settings of programs that are embedded in another process, from their settings files or logs. */
const DESCRIBE_EMBEDDED_SCRIPT = ALL_DISTRIBUTIONS.flatMap(
  ({ flags, logsFlags, etcdConfig, workerMark = '' }) => [
    ...(logsFlags === undefined ? [] : [printLoggedFlagsCommand(logsFlags)]),
    ...(flags === undefined
      ? []
      : CONTROL_PLANE_PROGRAMS.map(
          (name) => `[ -e "${workerMark}" ] || ${printFlagsFileCommand(name, flags)}`,
        )),
    ...(etcdConfig === undefined ? [] : [printEtcdConfigCommand(etcdConfig)]),
  ],
).join('\n');

/**
 * Returns a command that prints a MicroK8s flags file. The file contains quotes and the variable SNAP_DATA, which is the parent of the
 * file's folder.
 */
function printFlagsFileCommand(name: string, folder: string): string {
  const words = `sed -e '/^ *#/d; /^ *$/d' -e 's|[$]{*SNAP_DATA}*|${posix.dirname(folder)}|g' -e "s/[\\"']//g"`;
  return `[ ! -r ${folder}/${name} ] || { section "process ${name}"; echo ${name}; ${words} ${folder}/${name}; }`;
}

/**
 * Returns a command that reads each component's flags from its latest log line of the form msg="Running kube-scheduler
 * --bind-address=127.0.0.1 …".
 */
function printLoggedFlagsCommand(unit: string): string {
  return `! systemctl is-active --quiet ${unit} || for name in ${CONTROL_PLANE_PROGRAMS.join(' ')}; do
  words=$(timeout 10 journalctl --unit ${unit} --boot --reverse --output cat 2> /dev/null | grep -m 1 -o "Running $name -[^\\"]*")
  [ -z "$words" ] || { [ $name = kube-apiserver ] && section logged || section "process $name"; echo "\${words#Running }" | tr ' ' '\\n'; }; done`;
}

/** A shell function that prints the first PID on its input, skipping a separate etcd for events, such as kOps runs. */
export const MAIN_PID_SHELL_FUNCTION = `main() { while read -r pid; do
  grep -qszE '^(ETCD_NAME|--name)=.*events' /proc/$pid/environ /proc/$pid/cmdline || { echo $pid; return; }; done; }`;

function printEtcdConfigCommand(config: string): string {
  return `[ ! -r ${config} ] || { section "process etcd"; printf 'etcd\\n--config-file=%s\\n' ${config}; section "config etcd"; cat ${config}; echo; }`;
}

/** In the script's output, "@@ name" starts a section. The paths of keepalived.conf come from keepalived's process, unit and manifest. */
const HOST_SURVEY_SCRIPT = `${KEEPALIVED_CONF_SHELL_FUNCTION}
section() { echo "@@ $1"; }
section hostname; uname -n
section root; id -u
section container; systemd-detect-virt --container 2> /dev/null || cat /run/systemd/container 2> /dev/null
section addresses; ip -4 -oneline address show scope global | awk '{ print $4 }'
section units
for unit in kubelet containerd docker crio keepalived etcd haproxy ${DISTRIBUTION_UNITS.join(' ')}; do
  systemctl is-active --quiet $unit && echo $unit; done
section marks; for file in ${DISTRIBUTION_MARKER_FILES.join(' ')}; do [ ! -e $file ] || echo $file; done
section disabled; { systemctl show -p ExecStart k3s | tr ' ' '\\n'; cat /etc/rancher/k3s/config.yaml /etc/rancher/k3s/config.yaml.d/*; } 2> /dev/null |
  sed -nE 's/^(--)?disable-(apiserver|controller-manager|scheduler)([=:] *"?[Tt]rue"? *(#.*)?)?$/kube-\\2/p'
section missing
for program in ${HOST_TOOLS}; do command -v $program > /dev/null || echo $program; done
for manifest in ${MANIFEST_GLOBS}; do
  [ ! -f "$manifest" ] || [ ! -r "$manifest" ] || { section "manifest $manifest"; cat "$manifest"; echo; }; done
${DESCRIBE_PROCESS_SCRIPT}
${MAIN_PID_SHELL_FUNCTION}
${DESCRIBE_EMBEDDED_SCRIPT}
${PROGRAMS_READ_IN_FULL.map((name) => `describe ${name} "$(${staticPodPidsScript(name)} | main)"`).join('\n')}
${PROGRAMS_READ_BY_CMDLINE.map((name) => `words=; describe ${name} "$(${staticPodPidsScript(name)} | head -n 1)" briefly`).join('\n')}
running_conf=$(printf '%s\\n' "$words" | option '-f|--use-file')
section redirects; iptables -t nat -S PREROUTING 2> /dev/null | grep -- '-j REDIRECT'
nft list table ip ocp_nat 2> /dev/null | grep 'redirect to'
section kubelet; kubelet=$(${staticPodPidsScript('kubelet')} | main)
for conf in $([ -z "$kubelet" ] || tr '\\0' '\\n' < /proc/$kubelet/cmdline | option --kubeconfig) ${KUBELET_KUBECONFIG_PATHS}; do
  [ ! -r "$conf" ] || { echo "$conf"; ${PRINT_SERVERS_SHELL} "$conf"; break; }; done
section server; ${PRINT_SERVERS_SHELL} "${FIND_KUBECONFIG_SHELL}" 2> /dev/null
confs="/etc/keepalived/keepalived.conf $running_conf $(cat ${MANIFEST_GLOBS} 2> /dev/null | grep -o '/[^ "]*keepalived[^ "]*' | sort -u)"
confs="$confs $(systemctl show -p ExecStart keepalived 2> /dev/null | grep -oE '(-f|--use-file)[ =][^ ;]+' | sed 's/^[^ =]*[ =]//')"
for conf in $(for one in $confs; do if [ -d "$one" ]; then ls "$one"/*.conf 2> /dev/null; elif [ -f "$one" ]; then echo "$one"; fi; done | sort -u); do
  text=$(keepalived_conf "$conf" 2> /dev/null)
  case $text in *vrrp_instance*) section "keepalived $conf"; printf '%s\\n' "$text" ;; esac; done
${RUNNING_BALANCERS_SCRIPT}
section timers; version=$(systemctl --version 2> /dev/null | sed -n '1s/^systemd \\([0-9]*\\).*/\\1/p')
systemctl is-system-running --quiet || true
{ ${IN_PERSISTENT_POD_TEST} || [ "\${version:-0}" -ge ${MIN_SYSTEMD_VERSION} ]; } && systemctl list-timers > /dev/null 2>&1 && echo yes
true`;

/** Returns a `surveyHost` function that surveys each host only once and caches the result. */
export function createCachedHostSurveyor(): typeof surveyHost {
  const surveys = new Map<string, Promise<HostSurvey>>();
  return (host) => {
    const survey = surveys.get(host.name) ?? surveyHost(host);
    surveys.set(host.name, survey);
    return survey;
  };
}

export async function surveyHost(host: Host): Promise<HostSurvey> {
  const { stdout } = await host.run(['sh', '-s'], { stdin: HOST_SURVEY_SCRIPT, timeoutMs: 30_000 });
  const sections = parseOutputSections(stdout);
  const lines = (title: string): string[] => (sections.get(title) ?? '').split('\n').filter(Boolean);
  const files = (kind: string): [string, string][] =>
    [...sections].flatMap(([title, text]) => {
      const [first, path] = title.split(' ');
      return first === kind && path !== undefined ? [[path, text]] : [];
    });
  const [server] = lines('server');
  const [kubeconfig, kubeletServer] = lines('kubelet');
  const pods = files('manifest').flatMap(([, text]) => parseStaticPodManifest(text));
  return {
    name: host.name,
    hostname: lines('hostname')[0] ?? '',
    isRoot: lines('root')[0] === '0',
    isContainer: (lines('container')[0] ?? 'none') !== 'none',
    addresses: lines('addresses'),
    units: lines('units'),
    marks: lines('marks'),
    disabled: lines('disabled'),
    missing: lines('missing'),
    redirects: lines('redirects'),
    pods,
    programs: Object.fromEntries(
      files('process').map(([name, text]) => {
        const env = sections.get(`environment ${name}`);
        const config = sections.get(`config ${name}`);
        const program: RunningProgram = {
          words: [...parseOpenShiftConfigFlags(config), ...text.split('\n').filter(Boolean)],
          ...(env !== undefined && { env: parseEnvironment(env) }),
          ...(config !== undefined && { config }),
        };
        return [name, program];
      }),
    ),
    ...(sections.has('logged') && { loggedApiserver: { words: lines('logged') } }),
    ...(server !== undefined && { server }),
    ...(kubeconfig && kubeletServer && { kubeletAccess: { kubeconfig, server: kubeletServer } }),
    keepalivedConfs: Object.fromEntries(files('keepalived')),
    balancers: parseRunningBalancers(sections, pods),
    enabledBalancers: lines('enabled balancers'),
    hasTimers: lines('timers')[0] === 'yes',
  };
}

/** Parses lines of the form "NAME=value". */
function parseEnvironment(text: string): Readonly<Record<string, string>> {
  const pairs = [...text.matchAll(/^(\w+)=(.*)$/gm)];
  return Object.fromEntries(pairs.map(([, name = '', value = '']) => [name, value]));
}
