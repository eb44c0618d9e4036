// Tests the network paths between hosts that are used only after a failure.
import type { Host } from '../../hosts/host.ts';
import type { NetworkPath } from '../../domain/inspection.ts';
import {
  type Description,
  type HostPlan,
  hostsWithRole,
  vipCandidateHosts,
} from '../../domain/description.ts';
import {
  etcdHostsUsedBy,
  etcdUrl,
  bracketIfIpv6,
  balancerPortOf,
  balancerProgramOf,
  hasVipHolder,
} from '../../domain/facts.ts';
import { USER_AGENT } from '../../util/user-agent.ts';

type UntestedPath = Omit<NetworkPath, 'isOpen'>;

/**
 * A script that prints the targets that are blocked. A target "address:port" is blocked if two connection attempts fail. A target "address"
 * is blocked if full-size pings are lost without an MTU error from a router, while small pings before and after them arrive. The script does
 * not use TLS, because curl reports no connection after a failed handshake.
 */
export const BLOCKED_PATHS_SCRIPT = `command -v curl > /dev/null || { echo 'curl is missing' >&2; exit 127; }
connects() { $inside curl -gs --noproxy '*' -m 2 -A ${USER_AGENT} -o /dev/null -w '%{time_connect}' "http://$1/version" | grep -q '[1-9]'; }
carries() {
  ping -c 1 -W 1 "$1" > /dev/null 2>&1 || return 0
  mtu=$(cat "/sys/class/net/$(ip route get "$1" | sed -n 's/.* dev \\([^ ]*\\).*/\\1/p')/mtu") || return 0
  ! ping -c 3 -i 0.2 -W 1 -M do -s $((mtu - 28)) "$1" 2>&1 | grep -q ' 0 received, 100% packet loss' ||
    ! ping -c 1 -W 1 "$1" > /dev/null 2>&1
}
for target; do
  case $target in *:*) connects "$target" || connects "$target" ;; *) carries "$target" ;; esac || echo "$target" &
done
wait`;

/**
 * Runs the same tests from the network namespace of a pod, preferably CoreDNS, which is a client of the API. If the host has no such pod,
 * the script prints "none".
 */
const BLOCKED_POD_PATHS_SCRIPT = `inside=$(for pid in $(pgrep -x coredns) $(pgrep -x pause); do
  [ "$(readlink "/proc/$pid/ns/net")" = "$(readlink /proc/self/ns/net)" ] || { echo "nsenter -t $pid -n" && break; }
done)
[ -n "$inside" ] && $inside true || { echo none && exit; }
${BLOCKED_PATHS_SCRIPT}`;

/** @param peers the peer "address:port" of each etcd member, by host name */
export async function testNetworkPaths(
  host: Host,
  topology: Description,
  peers: ReadonlyMap<string, string>,
): Promise<readonly NetworkPath[]> {
  const from = host.name;
  const masters = hostsWithRole(topology, 'master');
  const { roles = [] } = topology.hosts.find(({ name }) => name === from) ?? {};
  const servers = topology.hosts.filter(({ name }) => etcdHostsUsedBy(topology, from)?.includes(name));
  const to = (
    plans: readonly HostPlan[],
    kind: UntestedPath['kind'],
    target: (address: string) => string,
  ): UntestedPath[] => plans.map(({ name, address }) => ({ kind, from, to: name, target: target(address) }));
  const apiservers = roles.some((role) => role !== 'etcd') ? masters : [];
  // Only the holder has the VIP, so the own addresses of the others stand for it.
  const balancers =
    apiservers.length > 0 && balancerProgramOf(topology) && hasVipHolder(topology)
      ? vipCandidateHosts(topology)
      : [];
  const wanted = [
    ...to(balancers, 'balancer', (address) => `${bracketIfIpv6(address)}:${balancerPortOf(topology)}`),
    ...to(apiservers, 'apiserver', (address) => `${bracketIfIpv6(address)}:${topology.cluster.apiPort}`),
    ...to(
      masters.filter(({ address }) => !address.includes(':')),
      'large-packets',
      (address) => address,
    ),
    ...to(servers, 'etcd-client', (address) => new URL(etcdUrl(topology, address)).host),
    ...[...(peers.has(from) ? peers : [])].map(([name, target]): UntestedPath => ({
      kind: 'etcd-peer',
      from,
      to: name,
      target,
    })),
  ].filter((path) => path.to !== from);
  const testWith = async (
    script: string,
    paths: readonly UntestedPath[],
  ): Promise<readonly NetworkPath[]> => {
    const argv = ['sh', '-c', script, 'sh', ...paths.map(({ target }) => target)];
    const closed = (await host.run(argv, { timeoutMs: 20_000 })).stdout.split('\n');
    return closed.includes('none')
      ? []
      : paths.map((path) => ({ ...path, isOpen: !closed.includes(path.target) }));
  };
  const podPaths = wanted
    .filter(({ kind }) => kind === 'apiserver')
    .map((path): UntestedPath => ({ ...path, kind: 'apiserver-from-pod' }));
  return (
    await Promise.all([testWith(BLOCKED_PATHS_SCRIPT, wanted), testWith(BLOCKED_POD_PATHS_SCRIPT, podPaths)])
  ).flat();
}
