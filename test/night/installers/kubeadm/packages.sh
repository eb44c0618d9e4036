#!/bin/bash
# Installs containerd and Kubernetes from their makers' repositories.
set -euo pipefail
add_repository() {
  curl -fsSL -o "/etc/apt/keyrings/$1.asc" "$2"
  echo "deb [signed-by=/etc/apt/keyrings/$1.asc] ${*:3}" > "/etc/apt/sources.list.d/$1.list"
}
docker=https://download.docker.com/linux/debian kubernetes=https://pkgs.k8s.io/core:/stable:/v1.34/deb/
add_repository docker $docker/gpg $docker bookworm stable
add_repository kubernetes ${kubernetes}Release.key $kubernetes /
apt-get -qq update
DEBIAN_FRONTEND=noninteractive apt-get -qq install containerd.io kube{let,adm,ctl}=1.34.3-1.1 > /dev/null

containerd config default | sed 's/SystemdCgroup = false/SystemdCgroup = true/; s|/usr/lib/cni|/opt/cni/bin|' > /etc/containerd/config.toml
systemctl restart containerd
echo br_netfilter > /etc/modules-load.d/kubernetes.conf
printf 'net.ipv4.ip_forward = 1\nnet.bridge.bridge-nf-call-iptables = 1\n' > /etc/sysctl.d/kubernetes.conf
sysctl --quiet --system
kubeadm config images pull --kubernetes-version v1.34.3
