#!/bin/bash
# Runs on one host: host.sh programs ROLE, and then host.sh start ROLE [TOKEN].
set -euo pipefail
release=v1.34.3 vip=10.61.0.10
download() { curl -fsSL -o "/usr/local/bin/$1" "$2" && chmod +x "/usr/local/bin/$1"; }

# The k0s of this test has no embedded programs, and takes them from the PATH.
programs() {
  download k0s "https://github.com/k0sproject/k0s/releases/download/$release+k0s.0/k0s-$release+k0s.0-amd64"
  if [ "$1" = controller ]; then
    packages='etcd-server keepalived' names='kube-apiserver kube-controller-manager kube-scheduler'
  else
    packages='containerd containernetworking-plugins' names=kubelet
  fi
  systemctl mask --quiet etcd keepalived containerd
  # shellcheck disable=SC2086
  DEBIAN_FRONTEND=noninteractive apt-get -qq install --no-install-recommends $packages > /dev/null
  for name in $names; do download "$name" "https://dl.k8s.io/release/$release/bin/linux/amd64/$name"; done
  mkdir -p /var/lib/k0s/bin /etc/k0s/containerd.d
  cp /usr/sbin/xtables-*-multi /var/lib/k0s/bin
}

controller() {
  cat > /etc/k0s/k0s.yaml << END
apiVersion: k0s.k0sproject.io/v1beta1
kind: ClusterConfig
metadata: { name: k0s }
spec:
  api: { sans: [$vip] }
  telemetry: { enabled: false }
  network:
    provider: custom
    controlPlaneLoadBalancing:
      enabled: true
      type: Keepalived
      keepalived: { vrrpInstances: [{ virtualIPs: [$vip/24], authPass: example }] }
END
  k0s install controller --config /etc/k0s/k0s.yaml --disable-components konnectivity-server,metrics-server,update-prober,autopilot "$@"
  k0s start
  timeout 180 sh -c 'until k0s kubectl get --raw /readyz > /dev/null 2>&1; do sleep 1; done'
}

worker() {
  own=$(hostname | tr -dc 0-9)
  other=$((3 - own))
  mkdir -p /opt/cni/bin /etc/cni/net.d
  cp /usr/lib/cni/{bridge,host-local,loopback} /opt/cni/bin
  cat > /etc/cni/net.d/10-bridge.conf << END
{ "cniVersion": "0.4.0", "name": "pods", "type": "bridge", "isDefaultGateway": true, "hairpinMode": true, "ipMasq": true,
  "ipam": { "type": "host-local", "subnet": "10.244.2$own.0/24", "dataDir": "/run/cni" } }
END
  printf '[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=ip route replace %s via %s\n[Install]\nWantedBy=multi-user.target\n' \
    "10.244.2$other.0/24" "10.61.0.2$other" > /etc/systemd/system/pod-routes.service
  systemctl enable --now --quiet pod-routes
  # Not every machine that runs this test has CAP_SYS_RESOURCE, and the test's CoreDNS has no file capability for port 53.
  printf 'version = 2\n[plugins."io.containerd.grpc.v1.cri"]\nrestrict_oom_score_adj = true\nenable_unprivileged_ports = true\n' > /etc/k0s/containerd.d/oom.toml
  k0s install worker "$@"
  k0s start
}

start() {
  [ $# = 1 ] || (umask 077 && echo "$2" > /etc/k0s/token)
  "$1" ${2:+--token-file /etc/k0s/token}
}

"$@"
