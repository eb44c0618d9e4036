# Prints one line for each problem that prevents creating a cluster on this host, besides those of system.sh. Changes nothing.
# Variables: name address etcd_data version vip. An empty version means that holdfast installs Kubernetes.
# shellcheck shell=sh disable=SC2154 # holdfast sets the variables

if [ "$(id -u)" != 0 ]; then
  echo "commands run as $(id -un), not as root: set ssh: { sudo: true }"
  exit 0
fi
[ "$(hostname)" = "$name" ] || echo "it calls itself $(hostname): hostnamectl set-hostname $name"
device=$(ip -4 -oneline address show to "$address/32" | awk '{ print $2; exit }')
[ -n "$device" ] || echo "it has no address $address, but $(ip -4 -oneline address show scope global | awk '{ printf "%s%s", space, $4; space = " " }')"
if [ -n "$version" ] && command -v kubeadm > /dev/null; then
  there=$(kubeadm version --output short 2> /dev/null)
  [ "$there" = "$version" ] || echo "its kubeadm is ${there:-broken}, not $version"
fi
if [ -n "$version" ] && command -v ctr > /dev/null; then
  if running=$(ctr --namespace k8s.io containers ls -q 2> /dev/null); then
    running=$(echo $running | wc -w)
    [ "$running" = 0 ] || echo "containerd already has $running containers in its namespace k8s.io"
  else
    echo 'containerd does not answer: systemctl start containerd'
  fi
fi

if [ -e /var/lib/holdfast/before ]; then
  # The script is restore.sh, or bare-again.sh if an earlier version of holdfast created the cluster.
  restore=$(ls /var/lib/holdfast/before/*.sh | head -n 1)
  echo "it still has a cluster that holdfast created: run holdfast down on the machine that created it, or here as root: sh $restore"
  exit 0
fi
for path in /etc/kubernetes/kubelet.conf /etc/kubernetes/admin.conf $etcd_data; do
  [ ! -e "$path" ] || [ -z "$(ls -A "$path")" ] || echo "it is a member of a cluster already: $path is there"
done
for unit in etcd keepalived; do
  ! systemctl --quiet is-active $unit || echo "$unit is already running: systemctl disable --now $unit"
done
networks=$(ls /etc/cni/net.d 2> /dev/null | grep -E '\.(conf|conflist|json)$')
[ -z "$networks" ] || echo "it already has a pod network: $(echo $networks) in /etc/cni/net.d"
if [ -n "$vip" ] && [ -n "$device" ]; then
  if command -v arping > /dev/null; then
    # Duplicate address detection (RFC 5227): an answer means that the address is in use.
    arping -q -D -c 2 -w 1 -I "$device" "$vip"
  else
    # Without arping, send a UDP packet so that the kernel makes an ARP request. A cached entry would prevent that request.
    ip neighbour del "$vip" dev "$device" 2> /dev/null
    bash -c ': > "/dev/udp/$1/9"; echo > "/dev/udp/$1/9"' bash "$vip" 2> /dev/null
    sleep 1
    ! ip neighbour show "$vip" | grep -q lladdr
  fi || echo "somebody on its network has the VIP $vip already"
fi
exit 0
