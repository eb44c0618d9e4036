#!/bin/sh
# Read-only shell functions that inspect a host for hidden defects; hosts.ts calls them. Each function prints facts, one per line, with
# tab-separated fields. Keys and passwords never leave the host.

LEARNED='proto (bgp|bird|ospf|zebra|[0-9])'
HOST_NAME=$(uname -n)

# The hosts of a lab share a few CPU cores, so frequently called functions avoid starting processes.
fact() { printf %s "$1" && shift && { [ $# = 0 ] || printf '\t%s' "$@"; } && echo; }
has() { command -v "$1" > /dev/null; }
content() { sed -e 's/[[:space:]]*$//' -e '/^[[:space:]]*#/d' -e '/^$/d' "$@"; }
property() { systemctl show -p "$2" "$1" | cut -d = -f 2-; }
in_container() { [ -e /run/systemd/container ]; }

# needs PROGRAM…: reports missing tools, without which the checks would silently find nothing.
needs() { for tool; do has "$tool" || fact lacks "$tool"; done; }

# program NAME PID: selects the program that the following function calls inspect.
program() {
  name=$1 pid=$2 root='' started=''
  [ -n "$pid" ] || return 0
  root=/proc/$pid/root
  # Two seconds are added, because the boot time and the process's start time are both rounded down.
  started=$(($(sed -n 's/^btime //p' /proc/stat) + $(sed 's/.*) //' "/proc/$pid/stat" | cut -d ' ' -f 20) / 100 + 2))
  fact runs "$name"
}

# systemd writes the files of its generators anew at each reload.
is_changed() { [ -n "$started" ] && [ "${1#*/run/systemd/generator/}" = "$1" ] && [ "$(stat -L -c %Y "$1")" -gt "$started" ]; }

# volatile PATH: reports a file that a reboot would delete. Subfolders of /run are ignored, because programs refill them at each start.
volatile() {
  case $(readlink -f "$1") in
    /run/systemd/system/* | /tmp/* | /dev/shm/*) ;;
    /run/*/*) return 0 ;;
    /run/*) ;;
    *) return 0 ;;
  esac
  fact volatile "$name" "$1"
}

# named_file FLAG PATH ROOT ADDRESS: reports the state, checksums and certificates of a file that a flag of the program names.
named_file() {
  file=$3$2
  [ -e "$file" ] || file=$2
  [ -e "$file" ] || fact file "$name" "$1" "$2" missing
  [ -f "$file" ] && size_and_time=$(stat -L -c '%s %Y' "$file") && [ "${size_and_time% *}" -lt 500000 ] || return 0
  state='read'
  [ -z "$started" ] || [ "${size_and_time#* }" -le "$started" ] || state=changed
  plain=$(content "$file" | sha256sum) && neutral=$plain
  IFS= read -r first < "$file"
  # The second checksum ignores the host's own address and name. It is skipped for PEM files, the most common case, which contain neither.
  case $first in -----BEGIN*) ;; *) neutral=$(content -e "s/$4//g" -e "s/$HOST_NAME//g" "$file" | sha256sum) ;; esac
  fact file "$name" "$1" "$2" $state "$plain" "$neutral" \
    "$(awk '/^-----BEGIN CERTIFICATE-----/, /^-----END CERTIFICATE-----/ { if (++lines <= 200) printf "%s|", $0 }' "$file")"
  [ ! -e "$2" ] || volatile "$2"
  case $first in -----BEGIN*) return 0 ;; esac
  sed -nE 's/^ *(client-certificate|client-key|certificate-authority|clientCAFile|resolvConf|tlsCertFile|tlsPrivateKeyFile): *"?(\/[^" ]+)"? *$/\2/p' "$file" | while read -r inner; do
    volatile "$inner"
    [ -e "$inner" ] || [ -e "$root$inner" ] || fact refused "$name" "$inner" "$2 names it, but it does not exist"
  done
  [ "$1" != kubeconfig ] || kubeconfig "$2" "$file"
}

# key_pair CERTIFICATE KEY: reports a key that does not match its certificate. The running program hides this, because it keeps the last
# matching pair.
key_pair() {
  [ -n "$pid" ] && certified=$(openssl x509 -in "$root$1" -noout -pubkey) && held=$(openssl pkey -in "$root$2" -passin pass: -pubout) || return 0
  [ "$certified" = "$held" ] || fact refused "$name" "$2" "it is not the key of $1"
}

# serves CERTIFICATE client|server [ADDRESS]: reports a certificate that is not valid for this purpose or address. Established connections
# hide such a certificate.
serves() {
  [ -n "$pid" ] || return 0
  ! openssl x509 -in "$root$1" -noout -purpose | grep -q "^SSL $2 : No" || fact refused "$name" "$1" "it is not valid for a $2"
  [ -z "$3" ] || ! openssl x509 -in "$root$1" -noout -checkip "$3" | grep -q 'NOT match' || fact refused "$name" "$1" "it lacks the address $3"
}

setting() { sed -n "s/^[ -]*$1: *//p" "$conf" | tr -d "\"'" | head -n 1; }

pem() {
  setting "$1-data" | base64 -d
  path=$(setting "$1")
  case $path in /*) cat "$path" || cat "$root$path" ;; ?*) cat "${conf%/*}/$path" ;; esac
}

# server_in PATH FILE: reports the server of a kubeconfig. Fails unless the kubeconfig has exactly one server. A pod resolves the name
# with its own copy of /etc/hosts, which is as old as the pod.
server_in() {
  conf=$2
  [ "$(grep -c '^ *server:' "$conf")" = 1 ] || return 1
  server=$(setting server)
  target=${server#*://} && target=${target%%[:/]*}
  listed=$(awk -v name="$target" '{ sub(/#.*/, ""); for (i = 2; i <= NF; i++) if ($i == name) print $1 }' "$root/etc/hosts")
  fact server "$name" "$1" "$server" "$(echo "${listed:-$(getent ahosts "$target")}" | cut -d ' ' -f 1 | sort -u | xargs)"
}

# Reports the servers in the kubeconfigs of network plugins and in the Secrets that pods mount. The credentials in these files are not used.
other_kubeconfigs() {
  find /etc/cni/net.d /var/lib/kubelet/pods/*/volumes/kubernetes.io~secret -type f -size -64k -exec grep -l '^clusters:' {} + | nl | while read -r number file; do
    [ "$number" -le 20 ] || { fact sampled 'the first 20 kubeconfigs of pods and network plugins' && break; }
    case $file in
      /etc/*) name='the network plugin' ;;
      *) name=$(find /var/log/pods -maxdepth 1 -name "*_$(echo "$file" | cut -d / -f 6)" | cut -d _ -f 2) && name="a Secret of ${name:-a pod}" ;;
    esac
    root=''
    server_in "$file" "$file"
  done
}

# kubeconfig PATH FILE: reports the server of a kubeconfig, and tests its credentials, which a standby may never have used.
kubeconfig() {
  server_in "$1" "$2" || return 0
  has curl && grep -q client-certificate "$conf" && grep -q certificate-authority "$conf" || return 0
  # Request something that only the component's own role may read. HTTP 404 also proves that the request was authorized.
  case $name in
    kube-scheduler) asked=api/v1/namespaces/default/pods/none ;;
    kube-controller-manager) asked=api/v1/namespaces/default/serviceaccounts/none ;;
    *) asked=api ;;
  esac
  status=$(
    curl -s --noproxy '*' -A holdfast --connect-timeout 4 -m 6 -o /dev/null -w '%{http_code}' --cacert /dev/fd/3 --cert /dev/fd/4 --key /dev/fd/5 "$server/$asked" 3<< CA 4<< CERT 5<< KEY
$(pem certificate-authority)
CA
$(pem client-certificate)
CERT
$(pem client-key)
KEY
  )
  case $?:$status in
    0:401) fact login "$name" "$1" "$server answers its certificate with HTTP 401" ;;
    0:403) fact forbidden "$name" "$1" ;;
    6:*) fact login "$name" "$1" "the name in $server is unknown" ;;
    7:*) fact login "$name" "$1" "$server refuses the connection" connection-refused ;;
    28:*) fact timeout "the login of $name with $1" ;;
    60:*) grep -q tls-server-name "$conf" || fact login "$name" "$1" "it does not trust the certificate of $server" ;;
  esac
}

own_kubeconfig() {
  [ -n "$pid" ] || return 0
  conf=$(tr '\0' '\n' < "/proc/$pid/cmdline" | sed -n 's/^--kubeconfig=//p')
  [ -z "$conf" ] || kubeconfig "$conf" "$root$conf"
}

# own_file PATH [CHECK…]: reports a change, since the program started, to a file that it reads by default. CHECK is a command that fails if
# the file is invalid.
own_file() {
  file=$1 && shift
  [ -f "$file" ] && is_changed "$file" || return 0
  if [ $# -gt 0 ] && has "$1" && ! "$@" > /dev/null; then fact refused "$name" "$file" "$* fails"; else fact changed "$name" "$file"; fi
}

# proxy_servers FILE…: reports the enabled backend servers in an HAProxy or nginx configuration.
proxy_servers() {
  [ -n "$pid" ] && [ -f "$1" ] || return 0
  fact proxy "$name" "$1" "$(content "$@" | grep -w server | grep -vwE 'disabled|down' | grep -oE '[[:alnum:]._-]+:[0-9]+' | xargs)"
}

# Reports port forwarders (socat, systemd-socket-proxyd) and the servers in their command lines.
forwarders() {
  { pgrep -ax socat; pgrep -ax systemd-socket-; } | grep -iE 'listen|proxyd' | while read -r _ command words; do
    fact proxy "${command##*/}" "$command" "$(echo "$words" | grep -oE '[[:alnum:]._-]+:[0-9]+( |,|$)' | tr -d , | xargs)"
  done
}

# Reports the DNS servers, and the gateways of routes that no routing protocol manages.
gateways() {
  ip route show | grep -vE "$LEARNED" | awk '$2 == "via" { to[$1] = to[$1] " " $3 } END { for (one in to) print "gateway\t" one "\t" substr(to[one], 2) }'
  fact gateway DNS "$(sed -n 's/^nameserver *//p' /etc/resolv.conf | xargs)"
}

# keepalived_state CONF INTERFACE SCRIPT…: reports problems with keepalived's interface and check scripts. The results of the scripts come
# from the log, because running a script may have side effects.
keepalived_state() {
  [ -n "$pid" ] || return 0
  log=$(timeout 5 journalctl --unit keepalived --since "@$((started - 3))" --lines 500 --output short-unix)
  [ $? != 124 ] || { fact timeout 'the log of keepalived' && return; }
  reloaded=$(echo "$log" | grep -i reload | tail -n 1 | cut -d . -f 1)
  [ -z "$reloaded" ] || started=$((reloaded + 1))
  own_file "$1"
  [ -z "$2" ] || ip link show "$2" > /dev/null || fact vrrp "its interface $2 does not exist"
  secure=$(content "$1" | grep -w enable_script_security)
  shift 2
  for script; do
    case $(echo "$log" | grep -F "VRRP_Script(${script%%=*})" | tail -n 1) in
      *failed* | *timed_out*) fact vrrp "its check ${script%%=*} fails, according to its log" ;;
    esac
    case ${script#*=} in /*) [ -f "${script#*=}" ] || [ -x "$root${script#*=}" ] || fact vrrp "its check ${script#*=} cannot be run" ;; esac
    [ -z "$secure" ] || [ -z "$(find -L "$root${script#*=}" -prune -type f -perm -002)" ] ||
      fact refused keepalived "${script#*=}" 'everybody may write to it, so enable_script_security turns this check off'
  done
}

# check_servers COMMAND: reports the servers that a keepalived check script names, unless the script also checks localhost.
check_servers() {
  script=${1%% *}
  asked=$({ echo "$1" && grep -qI . "$root$script" && content "$root$script"; } | grep -oE '[[:alnum:]._-]+:[0-9]+' | xargs)
  case $asked in *localhost* | *127.0.0.1*) ;; *) fact proxy keepalived "$script" "$asked" ;; esac
}

# rule_for ADDRESS PORT: prints the first iptables rule that matches new TCP connections to this address and port without further
# conditions, or else the policy. Only the INPUT chain is read.
rule_for() {
  iptables -w 2 -S INPUT | awk -v to="$1/32" -v port="$2" '
    /^-P/ { policy = $0; next }
    /-j (ACCEPT|DROP|REJECT)/ {
      rule = $0; sub(/ -m comment --comment ("[^"]*"|[^ ]*)/, "")
      for (at = 3; $at != "-j"; at += 2) {
        not = $at == "!"; at += not; value = $(at + 1)
        if ($at == "-d") fits = value == to
        else if ($at ~ /^--dports?$/) fits = index("," value ",", "," port ",") > 0
        else if ($at == "-i") fits = value != "lo"
        else if ($at ~ /^--(ct)?state$/) fits = value ~ /NEW/
        else if ($at == "-p") fits = value == "tcp"
        else if ($at == "-m") fits = 1
        else next
        if (fits == not) next
      }
      policy = rule; exit
    }
    END { print policy }'
}

# vip_rules VIP PORT ADDRESS: reports a firewall rule that blocks the VIP but not the host's own address. Such a rule goes unnoticed until
# the host takes over the VIP.
vip_rules() {
  rule=$(rule_for "$1" "$2")
  case $rule in *DROP* | *REJECT*) ;; *) return 0 ;; esac
  [ "$rule" = "$(rule_for "$3" "$2")" ] || iptables -w 2 -S | grep -qE "[^!] -d $1/32 .*ACCEPT" || fact vip-rule "$rule"
}

# vip_device CONF INTERFACE VIP: reports if keepalived would put the VIP on the wrong interface. On a standby, the route to the VIP shows
# which interface faces the clients.
vip_device() {
  device=$(content "$1" | sed -nE "s|^(.*[{[:space:]])?$3(/[0-9]+)?[[:space:]]([^#!]*[[:space:]])?dev +([^ }]+).*|\4|p" | head -n 1)
  used=$(ip -oneline route get "$3" | sed -n "s/^$3 dev \([^ ]*\).*/\1/p")
  [ -n "$used" ] && [ -n "$2" ] && grep -qwF "$3" "$1" && [ -z "$(ip route show to match "$3" scope link dev "${device:-$2}")" ] || return 0
  [ "$used" = "${device:-$2}" ] || fact vip-device "${device:-$2}" "$used"
}

# vip_on_host VIP ADDRESS: reports each interface that has the VIP now, and whether the host answers ARP requests for it. Linux answers for
# the addresses of all interfaces. Direct routing turns that off, because it needs the VIP on the loopback of every host.
vip_on_host() {
  facing=$(ip -oneline address show to "$2" | awk '{ print $2; exit }')
  ip -4 -oneline address show to "$1" | while read -r _ device _; do
    arp=answers
    case $device in
      lo | dummy* | tunl* | kube-ipvs*)
        if grep -qs '^[128]' /proc/sys/net/ipv4/conf/all/arp_ignore "/proc/sys/net/ipv4/conf/$facing/arp_ignore" || arptables -S | grep -qwF "$1"; then arp=silent; fi
        ;;
    esac
    fact vip-present "$device" $arp
  done
}

# way_to_vip VIP: reports permanent ARP entries, static routes and NAT rules that send this host's traffic for the VIP to a fixed host.
way_to_vip() {
  link=$(ip neighbour show to "$1" nud permanent | sed -n 's/.*lladdr \([^ ]*\).*/\1/p')
  [ -z "$link" ] || fact way 'permanent ARP entry' "$(ip neighbour show | grep -F "$link" | cut -d ' ' -f 1 | xargs)"
  fact way route "$(ip route show to exact "$1" | grep -vE "$LEARNED" | grep -oE 'via [^ ]+' | cut -c 5- | xargs)"
  fact way 'NAT rule' "$(iptables -w 2 -t nat -S OUTPUT | grep -F -- "-d $1/32 " | sed -n 's/.*--to-destination \([^ ]*\).*/\1/p' | xargs)"
}
