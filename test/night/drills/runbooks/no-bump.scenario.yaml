hypothesis: A restore needs no bump of the revision.
before: [{ hosts: cp-1, run: ops/backup.sh }]
faults:
  - fault: etcd-data-lost
    target: masters
    repair:
      - { hosts: masters, run: ops/stop.sh }
      - { hosts: masters, run: ops/restore.sh all }
      - { hosts: masters, run: ops/start.sh }
limits: [api-access outage 2m, data loss 60s]
