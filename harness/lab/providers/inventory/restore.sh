#!/bin/sh
# Removes the cluster from this host and restores the backup. Run by `holdfast down`, or by hand as root. Removes only what belongs
# to the cluster. Idempotent: after an error, which is printed, it can be run again.
# shellcheck disable=SC2154 # the plan sets the variables
here=/var/lib/holdfast/before
[ -e $here ] || { rm -rf $here.new && rmdir /var/lib/holdfast 2> /dev/null; exit 0; }
. $here/plan
problems=0
problem() { echo "$*" >&2; problems=1; }
quietly() { "$@" > /dev/null 2>&1; }

# Kill the commands that an interrupted holdfast left running, because they could change the host after the cleanup.
for file in $(grep -lsz '^HOLDFAST_EXEC=' /proc/[0-9]*/environ); do
  grep -qsxz "HOLDFAST_EXEC=$HOLDFAST_EXEC" "$file" || { pid=${file#/proc/} && quietly kill -9 "${pid%/environ}"; }
done

# Undo faults that are still active.
for undo in $(ls -t /var/lib/holdfast/undo/*.sh 2> /dev/null); do
  sh "$undo" > /dev/null || problem "$undo failed"
done

for unit in holdfast-guard keepalived kubelet etcd; do quietly systemctl disable --now --quiet $unit; done
# Cluster creation adds the VIP before keepalived runs, so keepalived may not remove it.
device=$(ip -4 -oneline address show to "$vip/32" | awk '{ print $2; exit }')
[ -z "$device" ] || ip address del "$(ip -4 -oneline address show to "$vip/32" | awk '{ print $4; exit }')" dev "$device" || problem "cannot remove the VIP $vip"

for task in $(ctr --namespace k8s.io tasks ls -q); do quietly ctr --namespace k8s.io tasks rm --force "$task"; done
for container in $(ctr --namespace k8s.io containers ls -q); do
  quietly ctr --namespace k8s.io containers rm "$container" || problem "cannot remove container $container"
done
# Remove the containers that Docker runs for v1.4.5. kubelet starts their names with k8s_.
if command -v docker > /dev/null; then
  for container in $(docker ps --all --quiet --filter name=k8s_ 2> /dev/null); do quietly docker rm --force "$container"; done
fi
# The shims normally end with their containers. Only the cluster uses this namespace, so the remaining ones can be killed.
for tenth in $(seq 50); do pgrep -f 'containerd-shim.* -namespace k8s.io ' > /dev/null || break; sleep 0.1; done
quietly pkill -9 -f 'containerd-shim.* -namespace k8s.io '
awk '$2 ~ "^/(var/lib/kubelet|run/containerd/io.containerd.grpc.v1.cri)/" { print $2 }' /proc/mounts | sort -r | xargs -r umount ||
  problem 'cannot unmount all pod volumes'

# Delete only the pod routes that holdfast-pod-routes.service has added.
routes=/etc/systemd/system/holdfast-pod-routes.service
if [ -e $routes ]; then
  quietly systemctl disable --now --quiet holdfast-pod-routes
  sed -n 's/^ExecStart=.*route replace //p' $routes | while read -r route; do quietly ip route del $route; done
fi
# Delete the pods' interfaces explicitly, because Docker keeps the network namespaces of removed pods for a while.
for link in $(ip -oneline link show master cni0 2> /dev/null | sed 's/^[0-9]*: \([^@:]*\).*/\1/'); do quietly ip link del "$link"; done
quietly ip link del cni0
for namespace in $(ls /run/netns 2> /dev/null | grep ^cni-); do quietly ip netns del "$namespace"; done
for family in iptables ip6tables; do
  rules=$($family-save --counters 2> /dev/null) || continue
  echo "$rules" | grep -Eq 'KUBE-|CNI-' || continue
  echo "$rules" | grep -Ev 'KUBE-|CNI-' | $family-restore --counters || problem "$family: cannot remove the chains of the cluster"
done
for network in "$pod_network" "$service_network"; do
  for side in src dst; do quietly conntrack --delete "--orig-$side" "$network"; done
done

# A shim that was killed while creating a container leaves behind a runc that waits forever. Only such a runc has PID 1 as its parent.
quietly pkill -9 -x -P 1 'runc:\[2:INIT\]'

# Remove the units and images that add.sh added. A unit was added if the backup shows that it did not exist before.
while read -r unit enabled _; do
  case $enabled in inactive | unknown | not-found) quietly systemctl disable --now --quiet "$unit" ;; esac
done < $here/units
if [ -e $here/images ] && quietly systemctl is-active containerd; then
  added_images() { ctr --namespace k8s.io images ls -q | grep -vxFf $here/images; }
  # shellcheck disable=SC2046 # a word for each image
  quietly ctr --namespace k8s.io images rm --sync $(added_images)
  [ -z "$(added_images)" ] || problem 'cannot remove all images that holdfast added'
fi

xargs -r rm -rf < $here/written || problem 'cannot remove all files of the cluster'
rm -rf /run/kubeadm.yaml /run/cni-addresses /run/holdfast-guard.stopped
# On a host that has no /lib/modules, kubelet creates that folder for kube-proxy.
rmdir /lib/modules 2> /dev/null
rm -rf /var/lib/containerd/io.containerd.grpc.v1.cri/sandboxes/* /var/lib/containerd/io.containerd.grpc.v1.cri/containers/*
tar -C / --xattrs -xf $here/files.tar || problem 'cannot restore the backup of the original files'
while read -r setting value; do
  [ "$(cat "/proc/sys/$setting")" = "$value" ] || echo "$value" > "/proc/sys/$setting" || problem "cannot reset $setting to $value"
done < $here/settings
# Remove the lab's addresses from firewalld without a reload (see lab/build/centos.ts). The empty zone disappears when firewalld next
# starts.
if quietly systemctl is-active firewalld; then
  distrust() { sed 's/[^ ][^ ]*/--remove-source=&/g' | xargs -r -n 1 firewall-cmd --quiet "--zone=$1" || problem "cannot remove sources from the zone $1"; }
  [ ! -e /run/holdfast-trusted ] || distrust trusted < /run/holdfast-trusted
  sources=$(firewall-cmd --zone=holdfast --list-sources 2> /dev/null)
  # Exit code 112 (INVALID_ZONE) is harmless: it means that the host has not booted since the zone was written.
  case $? in 0 | 112) ;; *) problem 'cannot list the sources of the zone holdfast' ;; esac
  distrust holdfast << END
$sources
END
fi
rm -f /run/holdfast-trusted

systemctl daemon-reload
while read -r unit enabled active; do
  case $enabled in enabled) systemctl enable --quiet "$unit" || problem "cannot enable $unit" ;; esac
  quietly systemctl reset-failed "$unit"
  # After a restart, containerd forgets the removed pods, and the other units read their restored configuration.
  case $active in active | activating) systemctl restart "$unit" || problem "cannot restart $unit" ;; esac
done < $here/units
[ $problems = 0 ] || exit 1
rm -rf $here
rmdir /var/lib/holdfast/undo /var/lib/holdfast 2> /dev/null
exit 0
