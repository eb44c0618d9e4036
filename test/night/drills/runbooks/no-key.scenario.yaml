hypothesis: A snapshot and the folders of Kubernetes are enough to rebuild all control-plane nodes.
before:
  - {
      hosts: masters,
      run: 'tar -czf $(hostname).tar.gz /etc/kubernetes /etc/haproxy /etc/keepalived /etc/default /var/lib/kubelet/pki /var/lib/kubelet/*.*',
    }
  - { hosts: cp-1, run: ops/backup.sh }
faults:
  - fault: destroy-host
    target: masters
    params: { replaced: true }
    repair:
      - { hosts: masters, run: ops/restore.sh all --bump-revision 1000000000 --mark-compacted }
      - { hosts: masters, run: ops/rebuild.sh }
limits: [api-access outage 2m, data loss 60s]
