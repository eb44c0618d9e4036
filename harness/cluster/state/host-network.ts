// Captures a host's network configuration, which a scenario must leave unchanged.
import type { Description } from '../../domain/description.ts';

/** A POSIX sh script that prints the network configuration, except links and IPv4 addresses, which `vipArpStateScript` prints. */
export const HOST_NETWORK_SCRIPT = `echo '@@ queues'; tc qdisc show
echo '@@ IPv6 addresses'; ip -6 -oneline address show
echo '@@ routes'; ip -4 -oneline route show table all; ip -6 -oneline route show table all
echo '@@ static neighbours'; ip neigh show nud permanent; ip -4 neigh show proxy; ip -6 neigh show proxy
echo '@@ rules'; { iptables-save; arptables-save; } | grep -i holdfast`;

/** Matches the rules of kube-proxy, Docker and the pod networks, which come and go with pods, or differ at each boot. */
export const POD_RULES_PATTERN =
  /KUBE-|CNI-|DOCKER|cali[-:]|CILIUM|cilium|FLANNEL|flanneld|WEAVE|ANTREA|Antrea|kube-router/;

type SectionLineLookup = (title: string) => readonly string[];

/** Normalizes the configuration of the host's main interface and its VLANs, omitting everything that changes by itself. */
export function networkFingerprint(
  linesOf: SectionLineLookup,
  address: string,
  { vip, cluster }: Description,
): Readonly<Record<string, string>> {
  const devices = mainInterfaceAndVlans(linesOf, address);
  const isOnDevice = (line: string): boolean =>
    [...line.matchAll(/ dev (\S+)/g)].some(([, name = '']) => devices.has(name));
  // Virtual addresses are ignored, because they may legitimately end up on another control-plane node.
  const floating = new Set([vip.address, ...linesOf('keepalived.conf').flatMap(findIpv4Addresses)]);
  const isFloating = (own: string): boolean => own !== address && floating.has(own);
  const hasKubeVip = cluster.components.some(({ program }) => program === 'kube-vip');
  const addresses = addressLines(linesOf).flatMap(([, name = '', , own = '', ...flags]) => {
    const changes = flags.includes('temporary') || (own.includes(':') && flags.includes('dynamic'));
    // Virtual addresses are recognized by their form: keepalived and kube-vip add IPv6 addresses as /128 or `nodad`, and kube-vip adds
    // Service addresses as /32 or `deprecated`.
    const isVirtual = own.includes(':')
      ? flags.includes('nodad') || own.endsWith('/128')
      : hasKubeVip && !own.startsWith(`${address}/`) && (own.endsWith('/32') || flags.includes('deprecated'));
    return !devices.has(name) || changes || isVirtual || isFloating(own.split('/')[0] ?? '') ? [] : [own];
  });
  // Transient routes are ignored: routers keep re-announcing theirs, and pod networks add and remove routes with pods.
  const isLasting = (line: string): boolean =>
    !/ table local | expires /.test(line) &&
    !isOfRoutingProgram(line) &&
    !line.split(/\s+/).some((word) => word === vip.address || isFloating(word)) &&
    isOnDevice(line);
  return {
    // Calico names its chains after namespaces, such as holdfast's.
    'firewall rules of holdfast': joinSorted(
      linesOf('rules').filter((line) => !POD_RULES_PATTERN.test(line)),
    ),
    'queueing disciplines': joinSorted(
      linesOf('queues')
        // Cilium and Calico attach their eBPF programs to a clsact.
        .filter((line) => isOnDevice(line) && !line.startsWith('qdisc clsact '))
        .map((line) => line.replaceAll(/ (refcnt|direct_packets_stat) \d+/g, '').trimEnd()),
    ),
    addresses: joinSorted(addresses),
    routes: joinSorted(linesOf('routes').filter(isLasting).map(withoutLinkStateFlags)),
    'static neighbours': joinSorted(linesOf('static neighbours').filter(isOnDevice)),
  };
}

/**
 * A program that maintains routes marks them with its protocol, such as 80 for Calico and bird for BGP. Cilium takes the kernel's mark, but the
 * kernel's own routes have no gateway. Routes without a mark count, because nothing may put them back after a fault.
 */
function isOfRoutingProgram(route: string): boolean {
  const [, protocol = 'boot'] = / proto (\S+)/.exec(route) ?? [];
  return protocol === 'kernel'
    ? route.includes(' via ')
    : !['boot', 'static', 'dhcp', 'keepalived'].includes(protocol);
}

/** Splits each line of `ip address` into words. Example line: "38: eth0 inet 10.10.102.91/23 brd …". */
function addressLines(linesOf: SectionLineLookup): readonly (readonly string[])[] {
  return [...linesOf('addresses'), ...linesOf('IPv6 addresses')].map((line) => line.trim().split(/\s+/));
}

function mainInterfaceAndVlans(linesOf: SectionLineLookup, address: string): ReadonlySet<string> {
  const own = addressLines(linesOf).find(([, , , one]) => one?.startsWith(`${address}/`))?.[1];
  const devices = new Set(own === undefined ? [] : [own]);
  // One pass is enough, because a VLAN is listed after its parent interface. Example line: "40: eth0.5@eth0: <BROADCAST,…>".
  for (const line of linesOf('links')) {
    const [, name = '', lower = ''] = /^\d+: ([^@:]+)@([^:]+):/.exec(line) ?? [];
    if (devices.has(lower)) devices.add(name);
  }
  return devices;
}

function findIpv4Addresses(line: string): readonly string[] {
  return line.match(/(\d+\.){3}\d+/g) ?? [];
}

/** Removes the link-state and offload flags from a route. */
function withoutLinkStateFlags(line: string): string {
  return line
    .replaceAll('\\', ' ')
    .split(/\s+/)
    .filter((word) => !/^(|linkdown|dead|(rt_)?(offload|trap)|offload_failed)$/.test(word))
    .join(' ');
}

export function joinSorted(lines: readonly string[]): string {
  return [...lines].sort().join('\n');
}
