// Scripts that exempt holdfast's own SSH connection from network faults. An unreachable host could neither provide evidence nor be healed
// before the fault's time limit. The host finds the connection at injection time, and lets through TCP between the client's address and
// sshd's port, and ARP between the host and its next hop.

/**
 * A shell script that sets $ssh_client, $ssh_server, $ssh_port, $ssh_hop and $ssh_device. All are empty for `docker exec` and for
 * connections over the loopback interface. The script also searches the parent processes, because sudo removes SSH_CONNECTION from the
 * environment. For IPv6 it sets only $ssh_device, because the rules support only IPv4.
 */
export const FIND_SSH_CONNECTION = `# The SSH connection by which this came; it is let through.
ssh_client='' ssh_server='' ssh_port='' ssh_hop='' ssh_device='' ssh_found='' ancestor=$$
while [ -z "$ssh_found" ] && [ "\${ancestor:-0}" -gt 1 ]; do
  ssh_found=$(tr '\\0' '\\n' 2> /dev/null < "/proc/$ancestor/environ" | sed -n 's/^SSH_CONNECTION=//p')
  ancestor=$(sed -n 's/^PPid:[[:space:]]*//p' "/proc/$ancestor/status")
done
if [ -n "$ssh_found" ]; then
  set -- $ssh_found
  case $1 in *:*) from='' ;; *) from="from $3" ;; esac
  ssh_route=$(ip route get "\${1%%%*}" $from 2> /dev/null | head -n 1)
  ssh_device=$(echo "$ssh_route" | sed -n 's/.* dev \\([^ ]*\\).*/\\1/p')
  if [ "$ssh_device" = lo ]; then ssh_device=''
  elif [ -n "$from" ]; then
    ssh_client=$1 ssh_server=$3 ssh_port=$4
    ssh_hop=$(echo "$ssh_route" | sed -n 's/.* via \\([^ ]*\\).*/\\1/p')
    ssh_hop=\${ssh_hop:-$ssh_client}
  fi
fi`;

/** The hint that the user sees if a fault cannot let the SSH connection through. */
export const MANAGEMENT_NETWORK_HINT =
  'reach it by an address of another network (host: of its ssh: in the inventory)';

const SSH_VARIABLES = ['ssh_client', 'ssh_server', 'ssh_port', 'ssh_hop', 'ssh_device'];

/** The names of the SSH variables, as arguments for the shell's `export`. */
export const SSH_VARIABLE_NAMES = SSH_VARIABLES.join(' ');

/** Assignments that copy the SSH variables into a here-document, for background processes that cannot find the connection themselves. */
export const SSH_VARIABLE_ASSIGNMENTS = SSH_VARIABLES.map((part) => `${part}='$${part}'`).join(' ');

/**
 * Returns an iptables-restore line that exempts the SSH connection. In a here-document, the line expands to nothing if there is no SSH
 * connection.
 */
export function allowSshIptablesRule(chain: string, direction: 'in' | 'out'): string {
  const ends =
    direction === 'in'
      ? '-s $ssh_client -d $ssh_server -p tcp --dport $ssh_port'
      : '-s $ssh_server -d $ssh_client -p tcp --sport $ssh_port';
  return `\${ssh_client:+-A ${chain} ${ends} -j RETURN}`;
}

/** Returns a shell command that exempts ARP between the host's SSH address and its next hop. ARP about the VIP is not exempt. */
export function allowSshArpCommand(chain: string, direction: 'in' | 'out'): string {
  const ends = direction === 'in' ? '-s "$ssh_hop" -d "$ssh_server"' : '-s "$ssh_server" -d "$ssh_hop"';
  return `[ -z "\${ssh_client:-}" ] || arptables -A ${chain} ${ends} -j RETURN`;
}

/**
 * Returns a shell script that runs `apart` if SSH uses $device, and `shared` otherwise. If SSH uses $device over IPv6, the script runs
 * neither and fails.
 */
export function branchOnSshDeviceScript({
  apart,
  shared,
}: {
  readonly apart: string;
  readonly shared: string;
}): string {
  return `if [ -z "\${ssh_device:-}" ] || [ "$ssh_device" != "$device" ]; then
${shared}
elif [ -z "$ssh_client" ]; then
  echo "SSH comes by $device over IPv6 and cannot be let through: ${MANAGEMENT_NETWORK_HINT}" >&2
  exit 1
else
${apart}
fi`;
}

/** Returns a shell script that adds tc filters on $device, which send the SSH connection and its ARP packets to the given class. */
export function allowSshInQdiscScript(handle: string, classId: string): string {
  const add = `tc filter add dev "$device" parent ${handle}:`;
  const tcp =
    'match ip protocol 6 0xff match ip src "$ssh_server/32" match ip dst "$ssh_client/32" match ip sport "$ssh_port" 0xffff';
  // In an ARP packet for Ethernet and IPv4 (RFC 826), the sender's IP address is at offset 14, where u32 must match it in two halves. The
  // target's IP address is at offset 24.
  const arp =
    'match u16 "0x$1$2" 0xffff at 14 match u16 "0x$3$4" 0xffff at 16 match u32 "0x$5$6$7$8" 0xffffffff at 24';
  return `set -- $(printf '%02x ' $(echo "$ssh_server.$ssh_hop" | tr . ' '))
${add} protocol ip prio 1 u32 ${tcp} flowid ${classId}
${add} protocol arp prio 2 u32 ${arp} flowid ${classId}`;
}
