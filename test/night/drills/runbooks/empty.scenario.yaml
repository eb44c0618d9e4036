hypothesis: A backup whose pipe hides a wrong path is still a backup.
before: [{ hosts: cp-1, run: 'cat /var/lib/etcd/snap/db | tee etcd.db' }]
faults:
  - fault: etcd-data-lost
    target: masters
    repair:
      - { hosts: masters, run: ops/stop.sh }
      - { hosts: masters, run: ops/restore.sh all --bump-revision 1000000000 --mark-compacted }
      - { hosts: masters, run: ops/start.sh }
limits: [api-access outage 2m, data loss 60s]
