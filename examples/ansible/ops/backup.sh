#!/bin/bash
# Runs on a control-plane node: saves a snapshot of etcd and the cluster's keys. Give it a folder that is not on this host.
set -euo pipefail
umask 077
folder=${1:-backups}
pki=/etc/kubernetes/pki/etcd
mkdir -p "$folder"
etcdctl --endpoints https://127.0.0.1:2379 --cacert $pki/ca.crt --cert $pki/server.crt --key $pki/server.key \
    snapshot save "$folder/new.db"
# A damaged snapshot must not replace the last good one.
etcdutl snapshot status "$folder/new.db"
mv "$folder/new.db" "$folder/etcd.db"
# If you encrypt Secrets, keep the configuration with the key in this folder too.
tar -czf "$folder/kubernetes.tar.gz" -C /etc kubernetes
