// The state of a cluster's hosts and API, read through docker exec and independently of holdfast's own fingerprint. It must be
// the same before and after holdfast was used.
import type { Host } from '../../../harness/hosts/host.ts';
import type { Testbed } from '../../../harness/hosts/provider.ts';
import { hostsWithRole } from '../../../harness/domain/description.ts';
import { FIND_KUBECONFIG_SHELL } from '../../../harness/domain/facts.ts';

/**
 * Kubernetes' chains change with its pods, and the engine's DNS resolver uses other ports after each start of the container. The kubelet
 * deletes the logs of removed pods some time later. The kernel keeps an empty table of iptables once it was used.
 */
const ON_HOST = `
for save in iptables-save ip6tables-save arptables-save; do
  $save 2> /dev/null | grep -Ev '^[#*]|^COMMIT|^:[A-Z]+ ACCEPT|KUBE-|CNI-|DOCKER_' | sed 's/\\[[0-9:]*\\]//'; done
nft list tables | grep -Ev ' (filter|mangle|raw|nat)$'
tc qdisc show dev eth0
ip -4 -oneline address show dev eth0 | awk '{ print $4 }'
ip -4 route show | grep -v 'dev veth\\|dev cni0'
systemctl list-unit-files --no-legend --plain | awk '{ print $1, $2 }'
systemctl list-units --no-legend --plain --all --type=service,timer | awk '{ print $1, $3, $4 }' |
  grep -Ev 'tmpfiles-clean|^user|session|logrotate|ssh@|getty|udev'
awk '$2 !~ "^/(var/.*/(kubelet|containerd)|run/|proc|sys)" { print $2, $3 }' /proc/mounts
find / -xdev -name '*holdfast*' -not -path '*/io.containerd.*' 2> /dev/null
find /var /run /tmp -xdev -name '*holdfast*' -not -path '*/io.containerd.*' -not -path '/var/log/*' 2> /dev/null
cksum /etc/kubernetes/manifests/* /etc/keepalived/* /etc/systemd/system/*.service 2> /dev/null
`;

const KINDS = 'namespaces,deployments,daemonsets,services,configmaps,clusterroles,clusterrolebindings';
const IN_API = `export KUBECONFIG=${FIND_KUBECONFIG_SHELL} PATH=$PATH:/opt/stand-in/bin
[ ! -e /etc/stand-in/admin.conf ] || KUBECONFIG=/etc/stand-in/admin.conf
kubectl get ${KINDS} --all-namespaces --no-headers -o custom-columns=K:.kind,S:.metadata.namespace,N:.metadata.name
kubectl get nodes --no-headers -o custom-columns=N:.metadata.name,U:.spec.unschedulable,T:.spec.taints,L:.metadata.labels
kubectl get deployments --all-namespaces --no-headers -o custom-columns=N:.metadata.name,A:.status.availableReplicas
ETCDCTL_API=3 etcdctl --endpoints https://127.0.0.1:2379 --cacert /etc/kubernetes/pki/etcd/ca.crt \\
  --cert /etc/kubernetes/pki/etcd/server.crt --key /etc/kubernetes/pki/etcd/server.key member list`;

/** Host, or "API" → its lines, sorted. */
export async function stateOf(lab: Testbed): Promise<Readonly<Record<string, readonly string[]>>> {
  const { descriptor, hosts } = lab;
  const [master] = hostsWithRole(descriptor.topology, 'master');
  const entries = await Promise.all([
    ...hosts.map(async (one) => [one.name, await linesOf(one, ON_HOST)] as const),
    (async () => ['API', await linesOf(lab.host(master?.name ?? ''), IN_API)] as const)(),
  ]);
  return Object.fromEntries(entries);
}

async function linesOf(host: Host, script: string): Promise<readonly string[]> {
  const { stdout } = await host.run(['bash', '-s'], { stdin: `${script}\ntrue\n`, timeoutMs: 60_000 });
  return stdout
    .split('\n')
    .filter((line) => line !== '')
    .toSorted();
}
