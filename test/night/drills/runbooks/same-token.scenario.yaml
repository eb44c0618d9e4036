# kubeadm's cluster began with cp-1 alone, so the restored member gets its old IDs, and the old leader takes it in.
hypothesis: A restored member can rejoin its old cluster.
before: [{ hosts: cp-1, run: ops/backup.sh }]
faults:
  - fault: power-off
    target: [cp-2, cp-3]
    repair:
      - { hosts: cp-1, run: ops/stop.sh }
      - { hosts: cp-1, run: ops/restore.sh alone --bump-revision 1000000000 --mark-compacted }
      - { hosts: cp-1, run: ops/start.sh }
limits: [api-access outage 2m, data loss 60s]
