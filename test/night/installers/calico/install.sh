#!/bin/bash
# Installs the cluster over SSH: three control-plane nodes behind kube-vip, and a worker.
set -euo pipefail
on() { ssh "admin@$1" sudo bash /vagrant/host.sh "${@:2}"; }
each() {
  local jobs=()
  for host in $1; do on "$host" "${@:2}" & jobs+=($!); done
  for job in "${jobs[@]}"; do wait "$job"; done
}

each 'cp-1 cp-2 cp-3 worker-1' prepare
on cp-1 first_node
for host in cp-2 cp-3; do on $host further_node; done
on worker-1 worker
on cp-1 pod_network
