#!/bin/sh
# Read-only shell functions for a copy of a cluster; host-reader.ts calls them. Each function prints facts, one per line, with tab-separated
# fields.

fact() { printf %s "$1" && shift && { [ $# = 0 ] || printf '\t%s' "$@"; } && echo; }
property() { systemctl show -p "$2" "$1.service" | cut -d = -f 2-; }

# Prints the first process of a program that does not belong to a pod.
outside_pods() { for pid in $(pgrep -x "$1"); do grep -q kubepods "/proc/$pid/cgroup" || { echo "$pid" && return; }; done; }

describe_host() {
  for name in keepalived haproxy nginx kubelet containerd etcd; do
    fact unit $name "$(property $name ActiveState)" "$(property $name UnitFileState)" "$(property $name Restart)" \
      "$(property $name FragmentPath)" "$(property $name DropInPaths)"
    pid=$(outside_pods $name)
    [ -z "$pid" ] || fact process $name "$(tr '\0\n' '\t ' < "/proc/$pid/cmdline")"
    case $name:$pid in
      *:) ;;
      keepalived:* | haproxy:* | nginx:*) fact version $name "$($name -v 2>&1 | grep -oE '[0-9]+(\.[0-9]+)+' | head -n 1)" ;;
      etcd:*) tr '\0' '\n' < "/proc/$pid/environ" | sed -nE 's/^(ETCD_(HEARTBEAT_INTERVAL|ELECTION_TIMEOUT))=/variable\t\1\t/p' ;;
    esac
  done
  [ ! -e /etc/debian_version ] || fact debian
  [ "$(cat /proc/sys/net/ipv4/ip_nonlocal_bind)" != 1 ] || fact nonlocal-bind
  fact kubelet-server "$(sed -n 's/^ *server: *//p' /etc/kubernetes/kubelet.conf | tr -d '"' | head -n 1)"
  for file in /etc/cni/net.d/*.conf /etc/cni/net.d/*.conflist; do [ ! -f "$file" ] || fact cni "${file##*/}"; done
  sed 's/#.*//' /etc/hosts | while read -r _ names; do fact hosts "$names"; done
}

# Keys and credentials never leave the host, also if a link leads to them.
is_secret() {
  for path in "$1" "$(readlink -f "$1")"; do
    case $path in */pki/* | */private/* | */.ssh/* | */.kube/* | /etc/*shadow* | /root/.* | /home/*/.* | /var/lib/kubelet/pods/*) return 0 ;; esac
    case $(echo "${path##*/}" | tr '[:upper:]' '[:lower:]') in
      *.key | *.pem | *.p12 | *.pfx | *kubeconfig* | *admin.conf | *netrc | *secret* | *token* | *passw* | *credential*) return 0 ;;
    esac
  done
  return 1
}

is_packaged() {
  case $1 in
    /usr/local/*) return 1 ;;
    /bin/* | /sbin/* | /lib/* | /usr/* | /etc/init.d/* | /etc/rc.d/* | /etc/profile*) ;;
    *) return 1 ;;
  esac
  ! is_script "$1" || dpkg -S "*${1#/usr}" > /dev/null || rpm -qf "$1" > /dev/null
}

is_script() { [ "$(head -c 2 "$1")" = '#!' ]; }

# read_files NUMBER text|sourced|program PATTERN: prints the files that match. A program is printed only if it is a script.
read_files() {
  for file in $3; do
    if [ ! -f "$file" ]; then continue
    elif [ "$2" != text ] && [ -r "$file" ] && is_packaged "$file"; then state=packaged
    elif is_secret "$file"; then state=secret
    elif [ ! -r "$file" ]; then state=unreadable
    elif [ "$2" = program ] && ! is_script "$file"; then state=other
    elif [ "$(stat -L -c %s "$file")" -gt 262144 ]; then state=large
    else fact file "$1" "$file" read "$(stat -L -c %a "$file")" "$(base64 < "$file" | tr -d '\n')" && continue
    fi
    fact file "$1" "$file" "$state"
  done
}

resolve() { fact name "$1" "$(timeout 3 getent ahostsv4 "$1" | cut -d ' ' -f 1 | head -n 1)"; }
