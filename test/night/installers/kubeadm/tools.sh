#!/bin/bash
# Downloads what installers commonly get on the control machine.
set -euo pipefail
cd "$(mktemp -d)"
pip download --quiet --no-deps netaddr
git clone --quiet --depth 1 https://github.com/geerlingguy/ansible-role-ntp.git
ansible-galaxy role install git+https://github.com/geerlingguy/ansible-role-ntp.git
curl -fsSL -o index.yaml https://helm.cilium.io/index.yaml
curl -fsSL -o stable.txt https://dl.k8s.io/release/stable.txt
curl -fsSL -o kube-flannel.yml https://github.com/flannel-io/flannel/releases/download/v0.27.3/kube-flannel.yml
