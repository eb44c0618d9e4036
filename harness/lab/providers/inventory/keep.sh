# Backs up the state of this host before a cluster is created on it. Idempotent: an existing backup is kept.
# Variables: written written_if_used units settings vip pod_network service_network etcd_data
# shellcheck shell=sh disable=SC2154 # holdfast sets the variables
set -e
[ ! -e /var/lib/holdfast/before ] || exit 0
new=/var/lib/holdfast/before.new
rm -rf $new
mkdir -p $new
chmod 700 $new

# Kernel settings that kubelet and kube-proxy change. Skips those that this kernel does not have.
for setting in $settings; do
  value=$(cat "/proc/sys/$setting" 2> /dev/null) || continue
  echo "$setting $value"
done > $new/settings
for unit in $units; do
  echo "$unit $(systemctl is-enabled $unit 2> /dev/null) $(systemctl is-active $unit 2> /dev/null)"
done > $new/units
for path in $written_if_used; do [ ! -d "${path%/*}" ] || written="$written $path"; done
for path in $written $etcd_data; do
  # If parent folders are new too, record the topmost new folder instead.
  while parent=${path%/*} && [ ! -e "${parent:-/}" ]; do path=$parent; done
  echo "$path"
done > $new/written
kept=
for path in $written $etcd_data; do [ ! -e "$path" ] || kept="$kept .$path"; done
tar -C / --sparse --xattrs -cf $new/files.tar --files-from /dev/null $kept
printf 'vip=%s\npod_network=%s\nservice_network=%s\n' "$vip" "$pod_network" "$service_network" > $new/plan
mv $new /var/lib/holdfast/before
