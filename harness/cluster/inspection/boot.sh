#!/bin/sh
# Shell functions that detect what the next boot of a host would change or break. They depend on host.sh.
# shellcheck disable=SC2034 # name and started are those of host.sh

is_started_by_another() {
  for other in $(property "$1" WantedBy,RequiredBy,BoundBy,TriggeredBy); do
    case $other in *.target) ;; *) [ "$(systemctl is-enabled "$other")" != enabled ] || return 0 ;; esac
  done
  return 1
}

# required_files UNIT: reports the files that a unit requires but that do not exist. A file name may contain spaces or be a glob.
required_files() (
  IFS=
  property "$1" EnvironmentFiles,ExecStartPre |
    sed -nE 's/^(\/.*) \(ignore_errors=no\)$/\1/p; s/^\{ path=(\/[^;]*) ; .* ignore_errors=no .*/\1/p' | while read -r pattern; do
    for file in $pattern; do [ -e "$file" ] || fact refused "$1" "$file" 'its unit requires it, but it does not exist'; done
  done
)

# socket_folders UNIT: reports the folders in /run that hold sockets of HAProxy, which does not create them, unless tmpfiles.d or the unit does.
socket_folders() {
  for folder in $(ss -xlp | grep '(("haproxy"' | grep -oE '/run/[^/ ]+/' | cut -d / -f 3 | sort -u); do
    { cat /etc/tmpfiles.d/*.conf /usr/lib/tmpfiles.d/*.conf; systemctl cat "$1"; } 2> /dev/null |
      grep -qE "^[^#]*(/run/|RuntimeDirectory=(.* )?)$folder( |/|$)" || fact socket-folder "$1" "/run/$folder"
  done
}

# unit NAME: reports what would prevent an active systemd unit from starting again.
unit() {
  state=$(systemctl is-enabled "$1")
  case $state in disabled | enabled-runtime) is_started_by_another "$1" || fact unit "$1" "$state" ;; masked) fact unit "$1" masked ;; esac
  main=$(property "$1" MainPID)
  [ "${main:-0}" != 0 ] || return 0
  program "$1" "$main" > /dev/null
  command=$(property "$1" ExecStart | sed -n 's|^{ path=\(/[^ ]*\).*|\1|p' | head -n 1)
  [ -z "$command" ] || [ -x "$command" ] || fact refused "$1" "$command" 'it is missing, or not executable'
  required_files "$1"
  [ "$1" != haproxy ] || socket_folders "$1"
  # The packages of these programs restart them after a crash. Those of keepalived and nginx do not.
  case $1 in kubelet | containerd | etcd | haproxy) [ "$(property "$1" Restart)" != no ] || fact no-restart "$1" ;; esac
  for needed in $(property "$1" Requires,BindsTo); do
    case $needed in *.service) ;; *) continue ;; esac
    case $(property "$needed" LoadState) in not-found | masked) fact refused "$1" "$needed" 'its unit requires it, but it is missing or masked' ;; esac
  done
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
    if grep -qE '^Exec.*[/= ](ip|iptables|nft|mount|modprobe|sysctl|swapoff) ' "$file" && systemctl is-active --quiet "$other_unit"; then
      name=$other_unit && started=$(date -d "$(property "$other_unit" ActiveEnterTimestamp)" +%s) && own_file "$file"
    fi
    [ ! -L "$file" ] && [ "$(systemctl is-enabled "$other_unit")" = disabled ] && systemctl is-active --quiet "$other_unit" &&
      ! is_started_by_another "$other_unit" && fact own-unit "$other_unit"
  done
  for firewall in firewalld nftables netfilter-persistent iptables; do
    [ "$(systemctl is-enabled $firewall)" != enabled ] || systemctl is-active --quiet $firewall || fact firewall $firewall
  done
}

# Compares the saved iptables INPUT rules, which a boot restores, with the live rules. Reports a saved DROP or REJECT rule that is not live,
# or a live ACCEPT rule that is not saved.
saved_firewall() {
  for file in /etc/iptables/rules.v4 /etc/sysconfig/iptables; do
    [ -f $file ] || continue
    grep -qsE "$file|netfilter-persistent|iptables.init" /etc/systemd/system/*.wants/* || continue
    now=$(iptables -w 2 -S INPUT) || continue
    saved=$(sed -nE 's/^:INPUT DROP.*/-P INPUT DROP/p; s/ +$//; /^-A INPUT /p' $file)
    bans=$(echo "$saved" | grep -E ' (DROP|REJECT)') || continue
    rule=$({ echo "$bans" | grep -vxF -e "$now"; echo "$now" | grep -E '(dport|-p (112|vrrp)).* ACCEPT' | grep -vxF -e "$saved"; } | head -n 1)
    [ -z "$rule" ] || fact saved-rules $file "$rule"
  done
}

# images NAME…: reports the images of static pods that are missing from containerd's store.
images() {
  stored=$(timeout 5 ctr --namespace k8s.io images list --quiet)
  case $? in 0) ;; 124) fact timeout 'the list of images' && return ;; *) return 0 ;; esac
  [ -n "$stored" ] || return 0
  for image; do echo "$stored" | grep -qF "${image#*@}" || fact image "$image"; done
}

# Reports missing CNI binaries. Only the standard plugins are checked, because add-ons such as Calico install their own at each start.
network_plugins() {
  settings=$(containerd config dump | tr -d "\"',[]")
  folders=$(echo "$settings" | sed -nE 's/^ *bin_dirs? = //p' | xargs)
  file=$(find "$(echo "$settings" | sed -n 's/^ *conf_dir = //p')" -maxdepth 1 -name '*.conf' -o -name '*.conflist' | LC_ALL=C sort | head -n 1)
  [ -n "$folders" ] && [ -n "$file" ] || return 0
  grep -oE '"type" *: *"(bridge|ptp|macvlan|ipvlan|host-local|portmap|bandwidth|firewall|tuning)"' "$file" | cut -d '"' -f 4 | while read -r plugin; do
    for folder in $folders; do [ ! -x "$folder/$plugin" ] || continue 2; done
    fact plugin "$plugin" "$file" "$folders"
  done
}

host_name() {
  written=$(content /etc/hostname) && now=$(uname -n) || return 0
  case ${written%%.*} in '' | localhost | "${now%%.*}") ;; *) fact hostname "$written" ;; esac
}

# fstab FOLDER…: reports entries of /etc/fstab that would enable swap, block the boot, or hide one of the given data folders.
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

# data_folder PATH: reports if etcd's data folder is on a tmpfs, or on a mount that a boot would not restore.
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

# sysctls KEY…: reports enabled sysctls that a boot would not enable again. As in sysctl.d(5), files apply in order of name, and a file in
# /etc overrides a file of the same name. systemd reads /etc/sysctl.conf only through a link in sysctl.d.
sysctls() {
  files=$(printf '%s\n' /etc/sysctl.d/*.conf /usr/lib/sysctl.d/*.conf | awk -F / '!seen[$NF]++ { print $NF, $0 }' | LC_ALL=C sort | cut -d ' ' -f 2)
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

# ports PORT…: reports unreserved ports in the ephemeral range, which an outgoing connection could take while their program restarts.
ports() {
  range=$(xargs < /proc/sys/net/ipv4/ip_local_port_range) && reserved=$(cat /proc/sys/net/ipv4/ip_local_reserved_ports) || return 0
  free=$(printf '%s\n' "$@" | awk -v range="$range" -v reserved="$reserved" '
    BEGIN { split(range, ends, " "); parts = split(reserved, part, ",") }
    $1 >= ends[1] && $1 <= ends[2] {
      for (at = 1; at <= parts; at++) if ($1 >= part[at] + 0 && $1 <= substr(part[at], index(part[at], "-") + 1) + 0) next
      print
    }' | paste -s -d , -)
  [ -z "$free" ] || fact ports "$range" "$free"
}

# is_loaded_at_boot MODULE: succeeds if a list of modules names it, or if a unit or a script of the boot loads it.
is_loaded_at_boot() {
  pattern="$(echo "$1" | sed 's/_/[-_]/g')([[:space:];\"']|$)"
  grep -Rqs -E "^[[:space:]]*$pattern" /etc/modules /etc/modules-load.d /usr/lib/modules-load.d /usr/local/lib/modules-load.d ||
    grep -rqs -E "^[^#]*modprobe (.* )?$pattern" /etc/systemd/system /usr/lib/systemd/system /etc/sysconfig/modules /etc/rc.local /etc/rc.d /etc/rc.modules
}

modules() {
  for module in br_netfilter overlay; do
    ! grep -rqsx $module /etc/modules /etc/modules-load.d /usr/lib/modules-load.d || fact kept $module
    [ -d /sys/module/$module ] || { [ $module = br_netfilter ] && [ -d /proc/sys/net/bridge ]; } || continue
    file=$(grep -slE "^(blacklist +$module *$|install +$module +[a-z/]*(false|true))" /etc/modprobe.d/*.conf | head -n 1)
    [ -z "$file" ] || fact module $module "$file"
  done
  in_container || ! grep -q '^br_netfilter ' /proc/modules || is_loaded_at_boot br_netfilter || fact unset br_netfilter /etc/modules-load.d
  # A lab's modprobe loads nothing, so no reboot would show this. It lists the modules that the installer asked for.
  sort -u /etc/holdfast/loaded-modules 2> /dev/null | while read -r module; do
    is_loaded_at_boot "$module" || fact loaded "$module"
  done
}

configured_in() {
  grep -rslE "^([^#]*[^0-9.#])?$1([^0-9]|$)" /etc/network /etc/netplan /etc/systemd/network /run/systemd/network /etc/sysconfig/network* \
    /etc/NetworkManager /run/NetworkManager/system-connections /etc/rc.local | head -n 1
}

# addresses VIP USED…: reports a statically configured VIP, and addresses in use that a boot would not restore. A container's primary
# address is skipped, because the container engine assigns it.
addresses() {
  file=$([ -z "$1" ] || configured_in "($1/[0-9]+|address +$1|IPADDR[0-9]*=[\"']?$1)")
  [ -z "$file" ] || fact fixed-vip "$1" "$file"
  shift
  for address; do
    line=$(ip -oneline address show to "$address")
    case $line in '' | *dynamic*) continue ;; *secondary* | *"$address/32"*) ;; *) ! in_container || continue ;; esac
    case $line in *': e'[nt]* | *': bond'* | *': lo '*) [ -n "$(configured_in "$address")" ] || fact address "$address" ;; esac
  done
}
