hypothesis: The last snapshot is recent enough.
before: [{ hosts: cp-1, run: ops/backup.sh }, sleep 15]
faults:
  - fault: etcd-data-lost
    target: masters
    repair:
      - { hosts: masters, run: ops/stop.sh }
      - { hosts: masters, run: ops/restore.sh all --bump-revision 1000000000 --mark-compacted }
      - { hosts: masters, run: ops/start.sh }
limits: [api-access outage 2m, data loss 10s]
