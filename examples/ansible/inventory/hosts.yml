control_plane:
  hosts:
    cp-1: { ansible_host: 10.10.40.11, keepalived_priority: 150 }
    cp-2: { ansible_host: 10.10.40.12, keepalived_priority: 120 }
    cp-3: { ansible_host: 10.10.40.13, keepalived_priority: 90 }
workers:
  hosts:
    worker-1: { ansible_host: 10.10.41.21 }
    worker-2: { ansible_host: 10.10.41.22 }
