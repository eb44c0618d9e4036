hypothesis: etcd finds the restored data in any folder.
before: [{ hosts: cp-1, run: ops/backup.sh }]
faults:
  - fault: etcd-data-lost
    target: masters
    repair:
      - { hosts: masters, run: ops/stop.sh }
      - {
          hosts: masters,
          run: ops/restore.sh all --bump-revision 1000000000 --mark-compacted --data-dir /var/lib/restored,
        }
      - { hosts: masters, run: ops/start.sh }
limits: [api-access outage 2m, data loss 60s]
