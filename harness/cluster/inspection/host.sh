#!/bin/sh
# Functions that read a host for hidden defects, and change nothing; hosts.ts calls them. Each prints facts: a line of fields between tabs.
# Keys and passwords stay on the host.

LEARNED='proto (bgp|bird|ospf|zebra|[0-9])'

fact() { (IFS=$(printf '\t') && printf '%s\n' "$*"); }
has() { command -v "$1" > /dev/null; }
digest() { sha256sum | cut -c 1-12; }
content() { sed -e 's/[[:space:]]*$//' -e '/^[[:space:]]*#/d' -e '/^$/d' "$@"; }
property() { systemctl show -p "$2" "$1" | cut -d = -f 2-; }
in_container() { [ -e /run/systemd/container ]; }

# program NAME PID: the one that the following calls are about.
program() {
  name=$1 pid=$2 root='' started=''
  [ -n "$pid" ] || return 0
  root=/proc/$pid/root
  # Both figures are rounded down.
  started=$(($(sed -n 's/^btime //p' /proc/stat) + $(sed 's/.*) //' "/proc/$pid/stat" | cut -d ' ' -f 20) / 100 + 2))
  fact runs "$name"
}

is_changed() { [ -n "$started" ] && [ "$(stat -L -c %Y "$1")" -gt "$started" ]; }

# volatile PATH: programs fill their own folders in /run at each start.
volatile() {
  case $(readlink -f "$1") in
    /run/systemd/system/* | /tmp/* | /dev/shm/*) ;;
    /run/*/*) return 0 ;;
    /run/*) ;;
    *) return 0 ;;
  esac
  fact volatile "$name" "$1"
}

# named_file FLAG PATH ROOT ADDRESS
named_file() {
  file=$3$2
  [ -e "$file" ] || file=$2
  [ -e "$file" ] || fact file "$name" "$1" "$2" missing
  [ -f "$file" ] && [ "$(stat -L -c %s "$file")" -lt 500000 ] || return 0
  state='read'
  ! is_changed "$file" || state=changed
  fact file "$name" "$1" "$2" $state "$(content "$file" | digest)" "$(content -e "s/$4//g" -e "s/$(uname -n)//g" "$file" | digest)" \
    "$(sed -n '/^-----BEGIN CERTIFICATE-----/,/^-----END CERTIFICATE-----/p' "$file" | head -n 200 | tr '\n' '|')"
  [ ! -e "$2" ] || volatile "$2"
  sed -nE 's/^ *(client-certificate|client-key|certificate-authority|clientCAFile|resolvConf|tlsCertFile|tlsPrivateKeyFile): *"?(\/[^" ]+)"? *$/\2/p' "$file" | while read -r inner; do
    volatile "$inner"
    [ -e "$inner" ] || [ -e "$root$inner" ] || fact refused "$name" "$inner" "$2 names it, but it does not exist"
  done
  [ "$1" != kubeconfig ] || kubeconfig "$2" "$file"
}

# key_pair CERTIFICATE KEY: a program that reloads them keeps the last pair that matched.
key_pair() {
  [ -n "$pid" ] && certified=$(openssl x509 -in "$root$1" -noout -pubkey) && held=$(openssl pkey -in "$root$2" -passin pass: -pubout) || return 0
  [ "$certified" = "$held" ] || fact refused "$name" "$2" "it is not the key of $1"
}

setting() { sed -n "s/^[ -]*$1: *//p" "$conf" | tr -d "\"'" | head -n 1; }

pem() {
  setting "$1-data" | base64 -d
  path=$(setting "$1")
  case $path in /*) cat "$path" || cat "$root$path" ;; ?*) cat "${conf%/*}/$path" ;; esac
}

# kubeconfig PATH FILE: its server, and whether its login works. A standby may never have needed it.
kubeconfig() {
  conf=$2
  [ "$(grep -c '^ *server:' "$conf")" = 1 ] || return 0
  server=$(setting server)
  target=${server#*://} && target=${target%%[:/]*}
  fact server "$name" "$1" "$server" "$(getent ahosts "$target" | cut -d ' ' -f 1 | sort -u | xargs)"
  has curl && grep -q client-certificate "$conf" && grep -q certificate-authority "$conf" || return 0
  status=$(
    curl -s --noproxy '*' -m 3 -o /dev/null -w '%{http_code}' --cacert /dev/fd/3 --cert /dev/fd/4 --key /dev/fd/5 "$server/api" 3<< CA 4<< CERT 5<< KEY
$(pem certificate-authority)
CA
$(pem client-certificate)
CERT
$(pem client-key)
KEY
  )
  case $?:$status in
    0:401) fact login "$name" "$1" "$server answers its certificate with HTTP 401" ;;
    6:*) fact login "$name" "$1" "the name in $server is unknown" ;;
    7:*) fact login "$name" "$1" "$server refuses the connection" ;;
    60:*) grep -q tls-server-name "$conf" || fact login "$name" "$1" "it does not trust the certificate of $server" ;;
  esac
}

own_kubeconfig() {
  [ -n "$pid" ] || return 0
  conf=$(tr '\0' '\n' < "/proc/$pid/cmdline" | sed -n 's/^--kubeconfig=//p')
  [ -z "$conf" ] || kubeconfig "$conf" "$root$conf"
}

# own_file PATH [CHECK…]: a file that the program reads without a flag. The check fails if it would refuse the file.
own_file() {
  file=$1 && shift
  [ -f "$file" ] && is_changed "$file" || return 0
  if [ $# -gt 0 ] && has "$1" && ! "$@" > /dev/null; then fact refused "$name" "$file" "$* fails"; else fact changed "$name" "$file"; fi
}

# proxy_servers FILE
proxy_servers() {
  [ -n "$pid" ] && [ -f "$1" ] || return 0
  fact proxy "$name" "$1" "$(content "$1" | grep -w server | grep -vwE 'disabled|down' | grep -oE '[[:alnum:]._-]+:[0-9]+' | xargs)"
}

# Programs that pass a port on to the servers in their command.
forwarders() {
  { pgrep -ax socat; pgrep -ax systemd-socket-; } | grep -iE 'listen|proxyd' | while read -r _ command words; do
    fact proxy "${command##*/}" "$command" "$(echo "$words" | grep -oE '[[:alnum:]._-]+:[0-9]+( |,|$)' | tr -d , | xargs)"
  done
}

# Routes that no routing protocol would replace, and name servers.
gateways() {
  ip route show | grep -vE "$LEARNED" | awk '$2 == "via" { to[$1] = to[$1] " " $3 } END { for (one in to) print "gateway\t" one "\t" substr(to[one], 2) }'
  fact gateway DNS "$(sed -n 's/^nameserver *//p' /etc/resolv.conf | xargs)"
}

# keepalived_state CONF INTERFACE SCRIPT…: from its log, because running a check script may have effects.
keepalived_state() {
  [ -n "$pid" ] || return 0
  log=$(timeout 5 journalctl --unit keepalived --since "@$((started - 3))" --lines 500 --output short-unix)
  reloaded=$(echo "$log" | grep -i reload | tail -n 1 | cut -d . -f 1)
  [ -z "$reloaded" ] || started=$((reloaded + 1))
  own_file "$1"
  [ -z "$2" ] || ip link show "$2" > /dev/null || fact vrrp "its interface $2 does not exist"
  shift 2
  for script; do
    case $(echo "$log" | grep -F "VRRP_Script(${script%%=*})" | tail -n 1) in
      *failed* | *timed_out*) fact vrrp "its check ${script%%=*} fails, according to its log" ;;
    esac
    case ${script#*=} in /*) [ -x "$root${script#*=}" ] || [ -x "${script#*=}" ] || fact vrrp "its check ${script#*=} cannot be run" ;; esac
  done
}

# check_servers COMMAND: the servers that a check of keepalived names, unless it also asks its own host.
check_servers() {
  script=${1%% *}
  asked=$({ echo "$1" && grep -qI . "$root$script" && content "$root$script"; } | grep -oE '[[:alnum:]._-]+:[0-9]+' | xargs)
  case $asked in *localhost* | *127.0.0.1*) ;; *) fact proxy keepalived "$script" "$asked" ;; esac
}

# vip_rules VIP PORT: they have no effect until the host has the VIP.
vip_rules() {
  iptables -w 2 -S INPUT | grep -E "^-A INPUT -d $1/32 (-p tcp (-m tcp --dport $2 )?)?-j (ACCEPT|DROP|REJECT)" | head -n 1 | grep -v ACCEPT |
    while read -r rule; do fact vip-rule "$rule"; done
}

# vip_device CONF INTERFACE VIP: on a standby, the route to the VIP shows on which network its clients are.
vip_device() {
  device=$(content "$1" | sed -nE "s|^(.*[{[:space:]])?$3(/[0-9]+)?[[:space:]]([^#!]*[[:space:]])?dev +([^ }]+).*|\4|p" | head -n 1)
  used=$(ip -oneline route get "$3" | sed -n "s/^$3 dev \([^ ]*\).*/\1/p")
  [ -n "$used" ] && [ -n "$2" ] && grep -qwF "$3" "$1" && [ -z "$(ip route show to match "$3" scope link dev "${device:-$2}")" ] || return 0
  [ "$used" = "${device:-$2}" ] || fact vip-device "${device:-$2}" "$used"
}

# way_to_vip VIP: what leads this host to the same address wherever the VIP is.
way_to_vip() {
  link=$(ip neighbour show to "$1" nud permanent | sed -n 's/.*lladdr \([^ ]*\).*/\1/p')
  [ -z "$link" ] || fact way 'permanent ARP entry' "$(ip neighbour show | grep -F "$link" | cut -d ' ' -f 1 | xargs)"
  fact way route "$(ip route show to exact "$1" | grep -vE "$LEARNED" | grep -oE 'via [^ ]+' | cut -c 5- | xargs)"
  fact way 'NAT rule' "$(iptables -w 2 -t nat -S OUTPUT | grep -F -- "-d $1/32 " | sed -n 's/.*--to-destination \([^ ]*\).*/\1/p' | xargs)"
}

is_started_by_another() {
  for other in $(property "$1" WantedBy,RequiredBy,BoundBy,TriggeredBy); do
    case $other in *.target) ;; *) [ "$(systemctl is-enabled "$other")" != enabled ] || return 0 ;; esac
  done
  return 1
}

# unit NAME: one that is active.
unit() {
  state=$(systemctl is-enabled "$1")
  case $state in disabled | enabled-runtime) is_started_by_another "$1" || fact unit "$1" "$state" ;; masked) fact unit "$1" masked ;; esac
  main=$(property "$1" MainPID)
  [ "${main:-0}" != 0 ] || return 0
  program "$1" "$main" > /dev/null
  command=$(property "$1" ExecStart | sed -n 's|^{ path=\(/[^ ]*\).*|\1|p' | head -n 1)
  [ -z "$command" ] || [ -x "$command" ] || fact refused "$1" "$command" 'it is missing, or not executable'
  for file in $command $(property "$1" EnvironmentFiles,DropInPaths,FragmentPath); do [ ! -f "$file" ] || volatile "$file"; done
  for file in $({ property "$1" EnvironmentFiles && systemctl cat "$1" | sed -n 's|^# /|/|p'; } | grep -oE '^/(etc|var)/[^ ]*'); do
    unknown=
    if [ "$1" = kubelet ] && is_changed "$file" && known=$("/proc/$main/exe" --help); then
      for flag in $(content "$file" | grep -v '^ExecSt[a-z]*P' | grep -oE -- '--[a-z][a-z0-9-]+'); do
        { echo "$known" && tr '\0' ' ' < "/proc/$main/cmdline"; } | grep -qE -- "${flag}[ =]" || unknown=$flag
      done
    fi
    if [ -n "$unknown" ]; then fact refused "$1" "$file" "kubelet has no flag $unknown"; else own_file "$file"; fi
  done
}

other_units() {
  for file in /etc/systemd/system/*.service; do
    other_unit=$(basename "$file" .service)
    case " $* " in *" $other_unit "*) continue ;; esac
    [ ! -L "$file" ] && [ "$(systemctl is-enabled "$other_unit")" = disabled ] && systemctl is-active --quiet "$other_unit" &&
      ! is_started_by_another "$other_unit" && fact own-unit "$other_unit"
  done
  for firewall in firewalld nftables netfilter-persistent iptables; do
    [ "$(systemctl is-enabled $firewall)" != enabled ] || systemctl is-active --quiet $firewall || fact firewall $firewall
  done
}

# images NAME…: those of static pods.
images() {
  stored=$(timeout 5 ctr --namespace k8s.io images list --quiet) && [ -n "$stored" ] || return 0
  for image; do echo "$stored" | grep -qF "${image#*@}" || fact image "$image"; done
}

host_name() {
  written=$(content /etc/hostname) && now=$(uname -n) || return 0
  case ${written%%.*} in '' | localhost | "${now%%.*}") ;; *) fact hostname "$written" ;; esac
}

# fstab FOLDER…: those with data of the cluster.
fstab() {
  content /etc/fstab | while read -r source target type options _; do
    case ,$options, in *,noauto,*) continue ;; esac
    if [ "$type" = swap ]; then
      [ "$(wc -l < /proc/swaps)" -gt 1 ] || [ "$(systemctl is-enabled swap.target)" = masked ] || fact swap "$source"
      continue
    fi
    ! mountpoint -q "$target" || continue
    for folder; do
      case $folder/ in "${target%/}"/*) [ -z "$(ls -A "$folder")" ] || fact hidden "$folder" "$source" ;; esac
    done
    case ,$options, in *,nofail,* | *,_netdev,* | *automount,*) continue ;; esac
    case $source in /[!/]*) [ -e "$source" ] ;; *=*) findfs "$(echo "$source" | tr -d '"')" > /dev/null ;; esac || fact disk "$source" "$target"
  done
}

# data_folder PATH: that of etcd.
data_folder() {
  findmnt -n -o TARGET,FSTYPE -T "$1" | tail -n 1 | while read -r target type; do
    if [ "$type" = tmpfs ]; then
      fact data "$1" "$target is a tmpfs"
    elif [ "${target#/*/}" != "$target" ] && ! content /etc/fstab | grep -qE "[[:space:]]$target/?[[:space:]]" &&
      [ -z "$(property "$target" FragmentPath)" ] && [ "$type" != zfs ] && [ "$type" != btrfs ]; then
      fact data "$1" "$target is mounted, but neither in /etc/fstab nor by a unit"
    fi
  done
}

# As in sysctl.d(5): ordered by name, and /etc hides a file of the same name.
sysctls() {
  files=$(printf '%s\n' /etc/sysctl.d/*.conf /usr/lib/sysctl.d/*.conf /etc/sysctl.conf | awk -F / '!seen[$NF]++ { print $NF, $0 }' | LC_ALL=C sort | cut -d ' ' -f 2)
  for key; do
    [ "$(cat "/proc/sys/$(echo "$key" | tr . /)")" = 1 ] || continue
    # shellcheck disable=SC2086 # several files
    line=$(grep -sHE "^[[:space:]]*-?${key}[[:space:]]*=" $files | tail -n 1)
    if [ -n "$line" ]; then
      fact kept "$key"
      [ "$(echo "${line##*=}" | xargs)" != 0 ] || fact sysctl "$key" "${line%%:*}"
    elif [ "$key" = net.ipv4.ip_nonlocal_bind ] || { [ "$key" = net.ipv4.ip_forward ] && ! in_container; }; then
      fact unset "$key" /etc/sysctl.d
    fi
  done
}

modules() {
  for module in br_netfilter overlay; do
    ! grep -rqsx $module /etc/modules /etc/modules-load.d /usr/lib/modules-load.d || fact kept $module
    [ -d /sys/module/$module ] || { [ $module = br_netfilter ] && [ -d /proc/sys/net/bridge ]; } || continue
    file=$(grep -slE "^(blacklist +$module *$|install +$module +[a-z/]*(false|true))" /etc/modprobe.d/*.conf | head -n 1)
    [ -z "$file" ] || fact module $module "$file"
  done
  in_container || ! grep -q '^br_netfilter ' /proc/modules ||
    grep -rqsE '^br_netfilter|modprobe br_netfilter' /etc/modules* /usr/lib/modules-load.d /etc/systemd/system /usr/lib/systemd/system ||
    fact unset br_netfilter /etc/modules-load.d
}

configured_in() {
  grep -rslE "^([^#]*[^0-9.#])?$1([^0-9]|$)" /etc/network /etc/netplan /etc/systemd/network /run/systemd/network /etc/sysconfig/network* \
    /etc/NetworkManager /run/NetworkManager/system-connections /etc/rc.local | head -n 1
}

# addresses VIP USED…: a container gets its first address from its engine.
addresses() {
  file=$([ -z "$1" ] || configured_in "$1/[0-9]+")
  [ -z "$file" ] || fact fixed-vip "$1" "$file"
  shift
  for address; do
    line=$(ip -oneline address show to "$address")
    case $line in '' | *dynamic*) continue ;; *secondary* | *"$address/32"*) ;; *) ! in_container || continue ;; esac
    case $line in *': e'[nt]* | *': bond'* | *': lo '*) [ -n "$(configured_in "$address")" ] || fact address "$address" ;; esac
  done
}
