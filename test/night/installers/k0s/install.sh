#!/bin/bash
# Installs k0s over SSH: three controllers behind its own VIP, and two workers.
set -euo pipefail
on() { ssh "admin@$1" sudo bash /vagrant/host.sh "${@:2}"; }
token() { ssh admin@cp-1 sudo k0s token create --role "$1"; }
each() {
  local jobs=()
  for host in $1; do on "$host" "${@:2}" & jobs+=($!); done
  for job in "${jobs[@]}"; do wait "$job"; done
}

each 'cp-1 cp-2 cp-3' programs controller
each 'worker-1 worker-2' programs worker
on cp-1 start controller
for host in cp-2 cp-3; do on $host start controller "$(token controller)"; done
each 'worker-1 worker-2' start worker "$(token worker)"
