hypothesis: All members continue from one snapshot.
before:
  - { hosts: masters, run: ops/count.sh start }
  - { hosts: cp-1, run: ops/backup.sh }
  - sleep 5
faults:
  - fault: etcd-data-lost
    target: masters
    repair:
      - { hosts: masters, run: ops/stop.sh }
      - { hosts: masters, run: ops/restore.sh all --bump-revision 1000000000 --mark-compacted }
      - { hosts: masters, run: ops/start.sh }
after: [{ hosts: cp-1, run: ops/count.sh lost, timeout: 2m }]
limits: [api-access outage 2m, data loss 60s]
