# Prints one line for each reason why a cluster cannot run on the operating system of this host. Changes nothing.
# Variables: programs lacks version cgroup_v1. An empty version means that holdfast installs Kubernetes v1.4.5.
# shellcheck shell=sh disable=SC2154 # holdfast sets the variables
[ "$(id -u)" = 0 ] || exit 0
if [ -n "$version" ]; then
  kernel=$(uname -r)
  [ "${kernel%%.*}" -ge 4 ] || echo "its kernel $kernel is too old for $version: use a successor of CentOS 7, or --profile v1.4.5"
  is_installed() { grep -qs "/$1\.ko" "/lib/modules/$kernel/modules.dep"; }
  [ -d /proc/sys/net/bridge ] || is_installed br_netfilter ||
    echo 'its kernel lacks the module br_netfilter: dnf install "kernel-modules-extra-$(uname -r)"'
fi
[ -d /run/systemd/system ] || echo 'it does not run systemd'
[ -z "$cgroup_v1" ] || [ ! -e /sys/fs/cgroup/cgroup.controllers ] ||
  echo "it uses cgroup v2, and kubelet ${version:-v1.4} needs v1: boot it with systemd.unified_cgroup_hierarchy=0"

missing=
for program in $programs; do command -v "$program" > /dev/null || missing="$missing $program"; done
[ -z "$missing" ] || echo "these programs are missing:$missing"
if [ -n "$lacks" ]; then
  existing() { path=$1; while [ -n "$path" ] && [ ! -e "$path" ]; do path=${path%/*}; done; echo "${path:-/}"; }
  for folder in /opt /usr/bin /etc /var/lib; do
    case $folder,$(findmnt --noheadings --output OPTIONS --target "$(existing $folder)"), in
      *,ro,*) echo "$lacks are missing and cannot be added: $folder is read-only" ;;
      /opt,*,noexec,*) echo "$lacks are missing and cannot be added: $folder is mounted with noexec" ;;
    esac
  done
  # The programs in /opt and the images in /var/lib/containerd need 1280 MiB each. Both may be on the same file system.
  df -Pm "$(existing /opt)" "$(existing /var/lib/containerd)" | awk -v lacks="$lacks" '
    NR > 1 { free[$6] = $4; needed[$6] += 1280 }
    END { for (path in free) if (free[path] < needed[path])
      printf "%s are missing and need %d MiB in %s, which has %d MiB left\n", lacks, needed[path], path, free[path] }'
fi
exit 0
