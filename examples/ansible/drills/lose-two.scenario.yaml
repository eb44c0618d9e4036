hypothesis: Our runbook brings the cluster back from one node, also when the two lost nodes return with their old data.
before: [{ hosts: cp-1, run: ops/backup.sh }]
faults:
  - fault: power-off
    target: [cp-2, cp-3]
    repair: [ansible-playbook ops/recover.yml]
after: [ansible-playbook ops/rejoin.yml]
limits: [recovery 5m, data loss 60s]
