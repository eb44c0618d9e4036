#!/bin/sh -e
# restore.sh all|alone [flags of etcdutl]
own="https://$(hostname --ip-address | cut -d ' ' -f 1):2380"
members="$(hostname)=$own"
[ "$1" = alone ] || members=cp-1=https://10.10.102.91:2380,cp-2=https://10.10.102.92:2380,cp-3=https://10.10.102.93:2380
shift
rm -rf /var/lib/etcd
etcdutl snapshot restore etcd.db --data-dir /var/lib/etcd --name "$(hostname)" --initial-cluster "$members" \
  --initial-advertise-peer-urls "$own" "$@"
