#!/bin/bash
# Runs one step on a host of the Debian or RHEL family: host.sh STEP.
set -euo pipefail
release=v1.34.3 calico=v3.31.7 kube_vip=v1.2.3 vip=10.62.0.10
packages="https://pkgs.k8s.io/core:/stable:/${release%.*}"
# shellcheck disable=SC1091
. /etc/os-release

packages_with_apt() {
  add_repository() {
    curl -fsSL --create-dirs -o "/etc/apt/keyrings/$1.asc" "$2"
    chmod 755 /etc/apt/keyrings
    echo "deb [signed-by=/etc/apt/keyrings/$1.asc] ${*:3}" > "/etc/apt/sources.list.d/$1.list"
  }
  add_repository docker "https://download.docker.com/linux/$ID/gpg" "https://download.docker.com/linux/$ID" "$VERSION_CODENAME" stable
  add_repository kubernetes "$packages/deb/Release.key" "$packages/deb/" /
  apt-get -qq update
  DEBIAN_FRONTEND=noninteractive apt-get -qq install containerd.io kube{let,adm,ctl}="${release#v}-1.1" > /dev/null
}

packages_with_dnf() {
  setenforce 0
  sed -i 's/^SELINUX=enforcing$/SELINUX=permissive/' /etc/selinux/config
  systemctl disable --now firewalld
  curl -fsSL -o /etc/yum.repos.d/docker.repo https://download.docker.com/linux/centos/docker-ce.repo
  printf '%s\n' '[kubernetes]' name=Kubernetes "baseurl=$packages/rpm/" "gpgkey=$packages/rpm/repodata/repomd.xml.key" > /etc/yum.repos.d/kubernetes.repo
  dnf install -qy containerd.io kube{let,adm,ctl}-"${release#v}"
  systemctl enable containerd kubelet
}

prepare() {
  swapoff -a
  printf '%s\n' overlay br_netfilter > /etc/modules-load.d/kubernetes.conf
  modprobe -a overlay br_netfilter
  printf '%s = 1\n' net.ipv4.ip_forward net.bridge.bridge-nf-call-iptables > /etc/sysctl.d/kubernetes.conf
  sysctl --quiet --system
  if command -v dnf > /dev/null; then packages_with_dnf; else packages_with_apt; fi
  containerd config default | sed 's/SystemdCgroup = false/SystemdCgroup = true/; s|/usr/lib/cni|/opt/cni/bin|' > /etc/containerd/config.toml
  systemctl restart containerd
  # A power cut can leave an empty file there, and containerd then never starts that pod again.
  echo 'R! /var/lib/cni/results' > /etc/tmpfiles.d/cni-results.conf
}

# Many repositories have a manifest that asks for SYS_TIME, which no lab can give. With the usual lease, two nodes would have the VIP at times.
write_kube_vip() {
  cat > /etc/kubernetes/manifests/kube-vip.yaml << END
apiVersion: v1
kind: Pod
metadata: { name: kube-vip, namespace: kube-system }
spec:
  hostNetwork: true
  hostAliases: [{ ip: 127.0.0.1, hostnames: [kubernetes] }]
  containers:
    - name: kube-vip
      image: ghcr.io/kube-vip/kube-vip:$kube_vip
      args: [manager]
      env:
        - { name: address, value: $vip }
        - { name: port, value: '6443' }
        - { name: vip_interface, value: ens192 }
        - { name: vip_subnet, value: '32' }
        - { name: vip_arp, value: 'true' }
        - { name: cp_enable, value: 'true' }
        - { name: cp_namespace, value: kube-system }
        - { name: vip_leaderelection, value: 'true' }
        - { name: vip_leasename, value: plndr-cp-lock }
        - { name: vip_leaseduration, value: '18' }
        - { name: vip_renewdeadline, value: '8' }
        - { name: vip_retryperiod, value: '1' }
        - { name: vip_nodename, valueFrom: { fieldRef: { fieldPath: spec.nodeName } } }
      securityContext: { capabilities: { add: [NET_ADMIN, NET_RAW, SYS_TIME] } }
      volumeMounts: [{ name: kubeconfig, mountPath: /etc/kubernetes/admin.conf }]
  volumes: [{ name: kubeconfig, hostPath: { path: /etc/kubernetes/$1 } }]
END
}

first_node() {
  key=$(kubeadm certs certificate-key)
  # admin.conf has its rights only after kubeadm init.
  write_kube_vip super-admin.conf
  kubeadm init --kubernetes-version $release --control-plane-endpoint $vip:6443 --pod-network-cidr 10.244.0.0/16 --upload-certs --certificate-key "$key"
  kubeadm token create --print-join-command > /vagrant/join.sh
  echo "$(cat /vagrant/join.sh) --control-plane --certificate-key $key" > /vagrant/join-control-plane.sh
}

further_node() {
  bash /vagrant/join-control-plane.sh
  write_kube_vip admin.conf
}

worker() {
  bash /vagrant/join.sh
}

# The traffic between pods is encapsulated also within one subnet.
pod_network() {
  export KUBECONFIG=/etc/kubernetes/admin.conf
  curl -fsSL "https://raw.githubusercontent.com/projectcalico/calico/$calico/manifests/calico-vxlan.yaml" |
    sed -E 's/"CrossSubnet"/"Always"/; s/^( *)- name: IP$/\1- { name: IP_AUTODETECTION_METHOD, value: kubernetes-internal-ip }\n&/' |
    sed '/name: CALICO_IPV6POOL_VXLAN/ { n; s/Always/Never/ }' | kubectl create --filename - > /dev/null
  # Both pods of the DNS would otherwise start on the first node that is ready.
  kubectl wait --for condition=Ready nodes --all --timeout 10m
  kubectl --namespace kube-system rollout restart deployment coredns
}

"$@"
