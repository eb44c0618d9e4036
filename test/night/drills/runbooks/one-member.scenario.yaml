hypothesis: One member is enough.
before: [{ hosts: cp-1, run: ops/backup.sh }]
faults:
  - fault: destroy-host
    target: [cp-2, cp-3]
    repair:
      - { hosts: cp-1, run: ops/stop.sh }
      - { hosts: cp-1, run: ops/restore.sh alone --bump-revision 1000000000 --mark-compacted }
      - { hosts: cp-1, run: ops/start.sh }
limits: [api-access outage 2m, data loss 60s]
