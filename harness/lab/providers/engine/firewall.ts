// The firewall rule of a lab, which accepts traffic within the lab's bridge. Without it, Docker drops packets on internal networks that are
// not addressed to the subnet, such as VRRP multicast (224.0.0.18) and pod traffic. The rule is in the chain DOCKER-USER, with the run id
// in its comment. All scripts in this file run on the Docker Engine's machine.
import { RUN_LABEL } from '../containers/labels.ts';

export interface LabFirewallRule {
  readonly bridge: string;
  readonly runId: string;
}

/**
 * Wraps a script so that it runs for each iptables backend (nft or legacy) that has the chain DOCKER-USER. If Docker uses nftables directly
 * or has no firewall, the chain does not exist and no rule is needed.
 */
function withDockerUserChain(script: string): string {
  return `for kind in nft legacy; do
  [ $kind = nft ] || grep -qs filter /proc/net/ip_tables_names || continue
  iptables="iptables-$kind --wait 10"
  rules=$($iptables -S DOCKER-USER 2> /dev/null) || continue
  ${script}
done`;
}

/**
 * Returns a script that keeps the machine from taking part in the lab's network: it answers no ARP request there, and drops every packet
 * that is addressed to it or to be routed by it, because the reverse path filter rejects all sources on an interface without an address.
 * The settings end with the bridge.
 */
export function sealBridgeScript(bridge: string): string {
  return `if ip -4 -oneline address show dev ${bridge} | grep -q .; then
  echo 'this engine gave the machine an address in the network of the lab; use Docker Engine 20.10 or newer'
  exit 1
fi
ip link set ${bridge} arp off
echo 1 > /proc/sys/net/ipv4/conf/${bridge}/rp_filter
[ ! -d /proc/sys/net/ipv6/conf/${bridge} ] || echo 1 > /proc/sys/net/ipv6/conf/${bridge}/disable_ipv6`;
}

export function acceptOnBridgeScript({ bridge, runId }: LabFirewallRule): string {
  const comment = `-m comment --comment ${RUN_LABEL}=${runId}`;
  return withDockerUserChain(`$iptables -I DOCKER-USER -i ${bridge} -o ${bridge} ${comment} -j ACCEPT`);
}

/** This script removes the rules of all labs whose bridge no longer exists, and prints the removed rules for `parseBridgeRules`. */
export const REMOVE_UNUSED_RULES_SCRIPT =
  withDockerUserChain(`echo "$rules" | grep -F ${RUN_LABEL}= | tr -d '"' | while read -r _ chain _ bridge rest; do
    [ -e "/sys/class/net/$bridge" ] || ! $iptables -D "$chain" -i "$bridge" $rest || echo "-i $bridge $rest"
  done`);

export function parseBridgeRules(listing: string): readonly LabFirewallRule[] {
  return listing.split('\n').flatMap((line) => {
    const bridge = /-i (\S+)/.exec(line)?.[1];
    const runId = new RegExp(`--comment "?${RUN_LABEL}=([^"\\s]+)"?`).exec(line)?.[1];
    return bridge === undefined || runId === undefined ? [] : [{ bridge, runId }];
  });
}

/**
 * This script loads br_netfilter, which Docker no longer does since 27.3. Without the module, a pod gets no answer from a Service whose
 * backend is on the same node. Filtering stays off for the machine's own bridges; each host enables it for itself.
 */
export const LOAD_BR_NETFILTER_SCRIPT = `if [ ! -d /proc/sys/net/bridge ]; then
  modprobe br_netfilter
  for family in iptables ip6tables arptables; do echo 0 > /proc/sys/net/bridge/bridge-nf-call-$family; done
fi`;
