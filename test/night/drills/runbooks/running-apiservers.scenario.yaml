hypothesis: A restore without a bump needs no restart of the apiservers either.
before: [{ hosts: cp-1, run: ops/backup.sh }, sleep 5]
faults:
  - fault: etcd-data-lost
    target: masters
    repair:
      - {
          hosts: masters,
          run: mv /etc/kubernetes/manifests/etcd.yaml /root && sleep 2 && while pkill -KILL -x etcd; do sleep 1; done,
        }
      - { hosts: masters, run: ops/restore.sh all }
      - { hosts: masters, run: mv /root/etcd.yaml /etc/kubernetes/manifests }
limits: [api-access outage 3m, data loss 60s]
