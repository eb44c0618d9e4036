#!/bin/sh -e
# Rebuilds a blank host from its archive. Like many installers, it makes a key for Secrets if it finds none.
tar -xzf "$(hostname).tar.gz" -C /
[ -e key ] || head -c 32 /dev/urandom | base64 > key
mkdir -p /etc/encryption
[ -e /etc/encryption/config.yaml ] || sed "s|secret: [^ ]*|secret: $(cat key)|" files/etc/encryption/config.yaml > /etc/encryption/config.yaml
systemctl daemon-reload
systemctl enable --now haproxy keepalived
systemctl restart kubelet
