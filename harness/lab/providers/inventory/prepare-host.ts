// Prepares existing hosts for a cluster and restores them afterwards. The work is done by shell scripts on the host (system.sh,
// look.sh, keep.sh, restore.sh), so that a host can also be restored without holdfast.
import { readFile } from 'node:fs/promises';
import { ANY_EXIT_CODE, type Host, shellQuote } from '../../../hosts/host.ts';
import type { HostRequirements } from '../../../hosts/provider.ts';
import type { HostPlan } from '../../../domain/description.ts';
import type { DescribedTopology } from '../../../domain/topology/topology.ts';
import { HoldfastError } from '../../../util/errors.ts';
import { DISPATCHER_SCRIPT, FIREWALLD_ZONE_FILE, KEEPALIVED_SYSCONFIG } from '../../build/centos.ts';

const SCRIPT_TIMEOUT_MS = 60_000;
const RESTORE_TIMEOUT_MS = 180_000;
const RESTORE_SCRIPT = '/var/lib/holdfast/before/restore.sh';

/** Every host must already have these programs, because holdfast neither copies nor installs them. */
const REQUIRED_SYSTEM_PROGRAMS = 'systemctl ip tar';
/** Programs that the observer needs besides the prober. */
const OBSERVER_PROGRAMS = 'curl ip tcpdump';
const MIN_NODEJS_VERSION = 18;

/** The paths that cluster creation or the running cluster writes. Cleanup restores or deletes them. */
const BACKED_UP_PATHS = [
  '/etc/cni/net.d',
  '/etc/default/kubelet',
  '/etc/default/etcd',
  '/etc/default/keepalived',
  '/etc/default/holdfast-guard',
  '/etc/haproxy/haproxy.cfg',
  '/etc/keepalived/keepalived.conf',
  '/etc/rsyslog.d/10-keepalived.conf',
  '/etc/systemd/system/holdfast-pod-routes.service',
  '/etc/systemd/system/holdfast-guard.service',
  '/etc/systemd/system/holdfast-undo.service',
  '/etc/systemd/system.control',
  '/usr/local/sbin/holdfast-guard',
  '/usr/local/lib/holdfast',
  '/usr/libexec/kubernetes',
  '/etc/kubernetes',
  '/etc/holdfast',
  '/root/.kube',
  '/root/kubeadm-init.log',
  '/var/lib/kubelet',
  '/var/lib/cni',
  '/var/log/pods',
  '/var/log/containers',
  '/var/log/keepalived.log',
];
/** These files are backed up too, but only on hosts that have their folder, because they are written only there. */
const OPTIONAL_BACKED_UP_PATHS = [FIREWALLD_ZONE_FILE, DISPATCHER_SCRIPT, KEEPALIVED_SYSCONFIG];
const BACKED_UP_UNITS = ['kubelet', 'etcd', 'keepalived', 'rsyslog', 'containerd'];
/** The sysctls to back up and restore, as paths under /proc/sys. Kernel modules that were loaded stay loaded. */
const BACKED_UP_SYSCTLS = [
  'net/ipv4/ip_forward',
  'net/ipv4/conf/all/route_localnet',
  'net/bridge/bridge-nf-call-iptables',
  'net/bridge/bridge-nf-call-ip6tables',
  'vm/overcommit_memory',
  'vm/panic_on_oom',
  'kernel/panic',
  'kernel/panic_on_oops',
  'kernel/keys/root_maxkeys',
  'kernel/keys/root_maxbytes',
];

/**
 * Lists the unmet requirements of a host, one sentence each.
 * @param needs is undefined if holdfast installs Kubernetes v1.4.5 itself
 * @param lacks what holdfast has to copy to the host, such as "programs and images"
 */
export async function unmetRequirements(
  host: Host,
  plan: HostPlan,
  { vip }: DescribedTopology,
  needs: HostRequirements | undefined,
  lacks = '',
): Promise<readonly string[]> {
  const variables = {
    name: plan.name,
    address: plan.address,
    etcd_data: plan.etcdDataDir ?? '',
    version: needs?.kubernetesVersion ?? '',
    vip: plan.roles.includes('master') ? vip.address : '',
  };
  return [
    ...(await unmetOsRequirements(host, needs, lacks)),
    ...(await runCheckScript(host, 'look.sh', variables)),
  ];
}

/** Lists the unmet requirements that concern the host's operating system. */
export function unmetOsRequirements(
  host: Host,
  needs: HostRequirements | undefined,
  lacks: string,
): Promise<readonly string[]> {
  return runCheckScript(host, 'system.sh', {
    // If `needs` is undefined, holdfast installs v1.4.5, which requires curl.
    programs: `${REQUIRED_SYSTEM_PROGRAMS}${needs ? '' : ' curl'}`,
    lacks,
    version: needs?.kubernetesVersion ?? '',
    cgroup_v1: !needs || needs.needsCgroupV1 ? 'needed' : '',
  });
}

/** Runs a read-only script on the host, and returns the non-empty lines of its output. */
export async function runCheckScript(
  host: Host,
  ...call: Parameters<typeof scriptWithVariables>
): Promise<readonly string[]> {
  const { stdout } = await host.run(['sh', '-s'], {
    stdin: await scriptWithVariables(...call),
    timeoutMs: SCRIPT_TIMEOUT_MS,
  });
  return nonEmptyLines(stdout);
}

/** Lists the unmet requirements of the observer. */
export async function unmetObserverRequirements(observer: Host): Promise<readonly string[]> {
  const checkScript = `missing=; for program in ${OBSERVER_PROGRAMS}; do
  command -v $program > /dev/null || missing="$missing $program"; done
[ -z "$missing" ] || echo "these programs are missing:$missing"
version=$(node --version 2> /dev/null) || { echo 'Node.js is missing, which the probes need'; exit 0; }
major=\${version#v}; [ "\${major%%.*}" -ge ${MIN_NODEJS_VERSION} ] || echo "its Node is $version, expected ${MIN_NODEJS_VERSION} or newer"
# Exit code 1: capturing is not permitted; 124: timeout, so capturing works.
! command -v tcpdump > /dev/null || { timeout 1 tcpdump -Z root -n -i lo -c 1 > /dev/null 2>&1; [ $? != 1 ]; } ||
  echo "$(id -un) cannot capture packets: setcap cap_net_raw=ep $(command -v tcpdump), or set ssh: { sudo: true }"
exit 0`;
  const { stdout } = await observer.run(['sh', '-c', checkScript], { timeoutMs: SCRIPT_TIMEOUT_MS });
  return nonEmptyLines(stdout);
}

/** Backs up what cluster creation overwrites. Idempotent: an existing backup is kept. */
export async function backUpHost(
  host: Host,
  plan: HostPlan,
  { vip, podNetwork, serviceNetwork }: DescribedTopology,
): Promise<void> {
  const stdin = await scriptWithVariables('keep.sh', {
    written: BACKED_UP_PATHS.join(' '),
    written_if_used: OPTIONAL_BACKED_UP_PATHS.join(' '),
    units: BACKED_UP_UNITS.join(' '),
    settings: BACKED_UP_SYSCTLS.join(' '),
    vip: vip.address,
    pod_network: podNetwork,
    service_network: serviceNetwork,
    etcd_data: plan.etcdDataDir ?? '',
  });
  await host.run(['sh', '-s'], { stdin, timeoutMs: SCRIPT_TIMEOUT_MS });
  await host.upload(RESTORE_SCRIPT, await readScriptFile('restore.sh'), { mode: 0o700 });
}

/**
 * Removes the cluster from a host and restores the backup. Idempotent; does nothing on a host without a backup.
 */
export async function restoreHost(host: Host): Promise<void> {
  const { exitCode, stderr } = await host.run(['sh', '-s'], {
    stdin: await readScriptFile('restore.sh'),
    timeoutMs: RESTORE_TIMEOUT_MS,
    acceptExitCodes: ANY_EXIT_CODE,
  });
  if (exitCode !== 0) throw new HoldfastError(`${host.name}: cleanup failed: ${stderr.trim()}`);
}

function readScriptFile(file: string): Promise<string> {
  return readFile(new URL(file, import.meta.url), 'utf8');
}

export async function scriptWithVariables(
  file: string,
  variables: Readonly<Record<string, string>>,
): Promise<string> {
  const lines = Object.entries(variables).map(([name, value]) => `${name}=${shellQuote([value])}`);
  return `${lines.join('\n')}\n${await readScriptFile(file)}`;
}

function nonEmptyLines(stdout: string): readonly string[] {
  return stdout.split('\n').filter((line) => line !== '');
}
