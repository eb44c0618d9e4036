// Sums up how a cluster is configured, in a fraction of the time that a survey and a search for hidden defects take. While the stamp stays
// the same, they would find the same. Faults that have been healed, and reboots, do not change it.
import { createHash } from 'node:crypto';
import { CLUSTER_PROCESS_NAMES } from '../../domain/description.ts';
import type { Testbed } from '../../hosts/provider.ts';
import { ignoreHttpStatus, listObjectsAtPath } from '../../kube/calls.ts';
import { omit } from '../../util/omit.ts';
import type { Cluster } from '../cluster.ts';
import { POD_RULES_PATTERN } from './host-network.ts';
import { MAX_PROCESS_NAME_LENGTH, readHostStates } from './host-state.ts';

const SCRIPT_TIMEOUT_MS = 20_000;
const PROGRAMS = [...CLUSTER_PROCESS_NAMES, 'kube-proxy', 'socat'].map((name) =>
  name.slice(0, MAX_PROCESS_NAME_LENGTH),
);
const WRITTEN_AT_BOOT = ['hosts', 'hostname', 'resolv.conf', 'nsswitch.conf'];

/** These tables of nftables belong to kube-proxy and the pod networks. */
const POD_TABLES_PATTERN = 'kube-proxy|calico|cilium|flannel|cni_';

/** Prints the flags of a host's programs, its firewall and its kernel settings. */
const RUNNING_SETTINGS_SCRIPT = `pgrep -ax '${PROGRAMS.join('|')}' | cut -d ' ' -f 2- | LC_ALL=C sort -u
iptables-save | grep -E '^(-A|:[A-Z]+ DROP)' | grep -vE '${POD_RULES_PATTERN.source}' | sed 's/ \\[[0-9:]*\\]$//' | LC_ALL=C sort
ip rule; cat /sys/class/net/e[nt]*/mtu
cd /proc/sys/net && grep . ipv4/ip_forward ipv4/ip_nonlocal_bind ipv4/ip_local_* ipv4/conf/all/* bridge/*`;

/**
 * Prints what the state of a host lacks: its files and its running settings. Files count by their time of change, because a program may
 * still run with an edit that was reverted. Those that each boot writes, or each start of a pod network, count by content or size.
 * Some of the files need not exist, so only the first line, which tries the programs, can fail.
 */
const CONFIGURATION_SCRIPT = `find /etc -maxdepth 0 -printf '' && sha256sum /dev/null && iptables-save > /dev/null && pgrep -V || exit
exec 2> /dev/null
cd /etc && cat ${WRITTEN_AT_BOOT.join(' ')}; uname -n
cat cni/net.d/*.conf*; find /opt/cni -type f -printf '%p %m %s\\n' | LC_ALL=C sort
find /etc /usr/local /usr/bin /usr/sbin /usr/lib/cni /usr/lib/systemd/system /run/systemd/system \\
  /var/lib/kubelet/*.yaml /var/lib/kubelet/*.env /var/lib/kubelet/pki \\
  \\( -path /usr/local/lib/holdfast -o -path /etc/cni ${WRITTEN_AT_BOOT.map((name) => `-o -path /etc/${name}`).join(' ')} \\) -prune \\
  -o -type f -printf '%p %m %U %s %T@\\n' -o -type l -printf '%p %l\\n' | LC_ALL=C sort | sha256sum
${RUNNING_SETTINGS_SCRIPT}
find /var/lib/containerd/io.containerd.content.v1.content/blobs ! -type d | LC_ALL=C sort | sha256sum
true`;

const API_COLLECTIONS = [
  '/api/v1/services',
  '/api/v1/namespaces/kube-system/configmaps',
  '/apis/apps/v1/daemonsets',
  '/apis/apps/v1/deployments',
  '/apis/apps/v1/statefulsets',
  '/apis/policy/v1/poddisruptionbudgets',
  '/apis/apiregistration.k8s.io/v1/apiservices',
  '/apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations',
  '/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations',
];

interface ApiObject {
  readonly metadata?: Readonly<Partial<Record<'namespace' | 'name' | 'labels' | 'annotations', unknown>>>;
  readonly status?: unknown;
}

/** @throws if a host or the API does not answer */
export async function readClusterStamp(cluster: Cluster): Promise<string> {
  const { testbed } = cluster;
  const [states, configurations, objects] = await Promise.all([
    readHostStates(testbed),
    Promise.all(
      testbed.hosts.map((host) =>
        host.run(['sh', '-c', CONFIGURATION_SCRIPT], { timeoutMs: SCRIPT_TIMEOUT_MS }),
      ),
    ),
    Promise.all([
      listObjectsAtPath(cluster.patient, '/api/v1/nodes', (node: ApiObject) => [
        withoutStatus(node),
        node.metadata?.annotations,
      ]),
      ...API_COLLECTIONS.map((path) =>
        listObjectsAtPath(cluster.patient, path, withoutStatus).catch(ignoreHttpStatus(404)),
      ),
    ]),
  ]);
  const hosts = testbed.hosts.map(({ name }, index) => {
    const { parts, vip } = states.get(name) ?? {};
    return [parts, vip?.holds, configurations[index]?.stdout];
  });
  return createHash('sha256')
    .update(JSON.stringify([hosts, objects]))
    .digest('hex');
}

/** Returns a line for each setting that only the memory of a host holds, such as "cp-1: -A INPUT -j DROP". */
export async function readRunningSettings(testbed: Testbed): Promise<readonly string[]> {
  // iptables-save shows only its own tables of nftables.
  const script = `${RUNNING_SETTINGS_SCRIPT}\nnft list tables | grep -vE '^table ip6? (filter|nat|mangle|raw)$|${POD_TABLES_PATTERN}'; true`;
  const states = await readHostStates(testbed);
  const ofHosts = testbed.hosts.map(async (host) => {
    const { stdout } = await host.run(['sh', '-c', script], { timeoutMs: SCRIPT_TIMEOUT_MS });
    // Some units fail at every boot of a container, and a HAProxy that has reloaded names its former processes.
    const parts = omit(states.get(host.name)?.parts ?? {}, 'failed units');
    const lines = [...Object.values(parts), stdout].join('\n').split('\n');
    return lines.flatMap((line) => (/^$|^\S*haproxy /.test(line) ? [] : `${host.name}: ${line}`));
  });
  return (await Promise.all(ofHosts)).flat();
}

/** Annotations are left out too, because rollouts and leader elections change them. */
function withoutStatus({ metadata: { namespace, name, labels } = {}, ...object }: ApiObject): object {
  return { namespace, name, labels, ...object, status: undefined };
}
