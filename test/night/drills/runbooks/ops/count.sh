#!/bin/bash -e
# count.sh start|lost: counts the lost records of the ledger without holdfast, from what a watch on each etcd member has seen.
pki=/etc/kubernetes/pki/etcd
etcdctl="etcdctl --endpoints https://127.0.0.1:2379 --cacert $pki/ca.crt --cert $pki/server.crt --key $pki/server.key"
prefix=/registry/configmaps/holdfast/ledger-
if [ "$1" = start ]; then
    exec systemd-run sh -c "$etcdctl watch --prefix $prefix > $PWD/$(hostname).seen"
fi
until $etcdctl get --prefix --keys-only $prefix > kept; do sleep 1; done
echo "lost by an independent count: $(grep -ah "^$prefix" ./*.seen | sort -u | grep -cvxFf kept)"
