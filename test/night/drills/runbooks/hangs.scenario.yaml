hypothesis: A quorum returns to those who wait.
faults:
  - fault: power-off
    target: [cp-2, cp-3]
    repair: [{ hosts: cp-1, run: 'echo "<b>waiting</b> with password=hunter2"; sleep 3600', timeout: 5s }]
