hypothesis: When the primary's host is lost while the replica lags behind, the replica takes over with every acknowledged row.
faults:
  # In a lab, a replica is less than a millisecond behind. The cut stands for the lag of a busy or distant replica.
  - fault: cut-link
    target: pods:shop/app=db,role=replica
    params:
      to: pods:shop/app=db,role=master
    for: 60s
    meanwhile:
      - fault: power-off
        target: pods:shop/app=db,role=master
        after: 2s
checks:
  - { name: rows, command: ./rows.sh, timeout: 30s }
