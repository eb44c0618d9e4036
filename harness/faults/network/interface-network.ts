// Scripts that save and restore what the kernel removes when an interface goes down: IPv6 addresses, the routes in all tables, and static
// neighbours, including those of VLANs on the interface. IPv4 addresses are not removed.

/**
 * Defines the shell function `list_network`, which prints the ip(8) arguments that recreate the configuration of $devices. IPv6 addresses
 * are listed in reverse, because the kernel puts each new address first.
 *
 * The list omits what other programs restore: dynamic addresses and routes from router advertisements, and addresses that keepalived or
 * kube-vip may have moved to another host. Those two programs add IPv6 addresses with `nodad` or as /128.
 */
const LIST_NETWORK_SHELL_FUNCTION = `list_network() {
  floating=no
  for manager in keepalived kube-vip; do ! pgrep -x $manager > /dev/null || floating=yes; done
  for one in $devices; do
    ip -6 -o address show dev "$one" | awk -v device="$one" -v floating=$floating '{
      line = "-6 address add " $4 " dev " device; skip = floating == "yes" && $4 ~ /\\/128$/
      for (i = 5; i <= NF; i++) {
        if ($i ~ /^(peer|metric|scope)$/) { line = line " " $i " " $(i + 1); i++ }
        else if ($i ~ /^(nodad|noprefixroute|home|autojoin)$/) line = line " " $i
        else if ($i == "preferred_lft" && $(i + 1) == "0sec") line = line " preferred_lft 0"
        if ($i ~ /^(dynamic|temporary)$/ || ($i == "nodad" && floating == "yes")) skip = 1
      }
      if (!skip) print line
    }' | tac
    ip neigh show dev "$one" nud permanent | awk -v device="$one" '$2 == "lladdr" { print "neigh replace " $1 " lladdr " $3 " dev " device " nud permanent" }'
  done
  for family in 4 6; do { ip -$family neigh show proxy; ip -$family -o route show table all; } | awk -v family=$family -v devices="$devices" '
    BEGIN { split(devices, names); for (i in names) wanted[names[i]] = 1 }
    / table local | proto (ra|keepalived|18) | expires / { next }
    { gsub(/\\\\/, " "); skip = 1; line = ""
      for (i = 1; i <= NF; i++) {
        if ($i == "dev" && $(i + 1) in wanted) skip = 0
        if ($i !~ /^(linkdown|dead|offload|offload_failed|trap|rt_offload|rt_trap|proxy)$/) line = line " " $i
      }
      if (skip) next
      print "-" family ($NF == "proxy" ? " neigh replace proxy" : " route append") line
    }'; done
}`;

/** The file is in /run, because a reboot configures the interface anyway. */
function savedNetworkConfigFile(id: string): string {
  return `/run/holdfast-${id}.network`;
}

/** Returns a shell script that saves the network configuration of $device. The file is renamed into place, so it is never incomplete. */
export function saveNetworkConfigScript(id: string): string {
  const file = savedNetworkConfigFile(id);
  return `${LIST_NETWORK_SHELL_FUNCTION}
vlans=$(ip -d -o link show type vlan | awk -v device="$device" 'BEGIN { on[device] = 1 }
  { split($2, names, /[@:]/); if (names[2] in on) { on[names[1]] = 1; print names[1], $3 } }')
devices="$device $(echo "$vlans" | awk '{ print $1 }' | tr '\\n' ' ')"
{
  echo "device $device"
  echo "devices $devices"
  echo "$vlans" | awk '$1 != "" && $2 !~ /[<,]UP[,>]/ { print "down", $1 }'
  list_network | sed 's/^/ip /'
} > ${file}.new
mv ${file}.new ${file}`;
}

/**
 * Returns an idempotent shell script that brings the interface up and restores its configuration. The script retries, because a route with
 * a source address can be added only after duplicate address detection. It skips routes whose source address has moved to another host.
 */
export function restoreNetworkConfigScript(id: string): string {
  const file = savedNetworkConfigFile(id);
  return `if [ -e ${file} ]; then
  ${LIST_NETWORK_SHELL_FUNCTION}
  devices=$(sed -n 's/^devices //p' ${file})
  ip link set dev "$(sed -n 's/^device //p' ${file})" up
  for vlan in $(sed -n 's/^down //p' ${file}); do ip link set dev "$vlan" down || true; done
  for fifth in $(seq 60); do
    missing=$(sed -n 's/^ip //p' ${file} | grep -vxF -e "$(list_network)" | while read -r words; do
      from=$(echo "$words" | sed -n 's/.* src \\([^ ]*\\).*/\\1/p')
      if [ -z "$from" ] || [ -n "$(ip -o address show to "$from")" ]; then echo "$words"; fi
    done)
    [ -n "$missing" ] || break
    echo "$missing" | while read -r words; do ip $words 2> /dev/null || true; done
    sleep 0.2
  done
  # Routing daemons put back their own routes.
  missing=$(echo "$missing" | awk '$0 != "" && (!/ proto / || / proto (kernel|boot|static|dhcp) /)')
  [ -z "$missing" ] || { echo "cannot restore the network: $missing" >&2; exit 1; }
fi
rm -f ${file} ${file}.new`;
}

/** A shell script that fails if the routes of $device use nexthop objects, which the undo could not restore. */
export const REFUSE_NEXTHOP_OBJECTS = `if ip -o route show table all | grep " dev $device" | grep -q ' nhid '; then
  echo "routes on $device use nexthop objects (nhid), which could not be restored"
  exit 1
fi`;
