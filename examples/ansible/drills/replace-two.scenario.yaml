hypothesis: Our runbook brings the cluster back from its last node, and joins two new machines.
before: [{ hosts: cp-1, run: ops/backup.sh }]
faults:
  - fault: destroy-host
    target: [cp-1, cp-2]
    params: { replaced: true }
    repair:
      - ansible-playbook ops/recover.yml -e first_node=cp-3
      - ansible-playbook ops/rejoin.yml -e first_node=cp-3
limits: [recovery 5m, data loss 60s]
