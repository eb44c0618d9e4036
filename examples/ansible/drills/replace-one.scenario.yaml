hypothesis: Our runbook replaces the first control-plane node by a new machine, and clients notice only the failover.
faults:
  - fault: destroy-host
    target: cp-1
    params: { replaced: true }
    repair: [ansible-playbook ops/replace.yml -e node=cp-1]
limits: [api-access outage 15s]
