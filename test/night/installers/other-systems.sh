#!/bin/bash
# Runs as a user with sudo, before and after a reboot, and begins as the guides for Ubuntu and the RHEL family do.
set -euxo pipefail
gateway=$(ip route show default | cut -d ' ' -f 3)
systemctl is-active systemd-resolved firewalld NetworkManager
# kubeadm gives this file to kubelet.
grep -x "nameserver $gateway" /run/systemd/resolve/resolv.conf
if grep 127.0.0.11 /run/systemd/resolve/resolv.conf; then exit 1; fi
grep -x 'nameserver 127.0.0.53' /etc/resolv.conf
curl -fsS https://dl.k8s.io/release/stable.txt --location

sudo setenforce 0
sudo modprobe br_netfilter
sudo firewall-cmd --permanent --add-port 6443/tcp
sudo firewall-cmd --reload
test -d /boot
test "$(stat -c %a /etc/shadow)" = 400
# These come with Debian's standard utilities.
command -v dig lsof wget
