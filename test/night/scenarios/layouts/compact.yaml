# Three hosts that are control-plane node, worker and etcd member at once.
dns: deployment
balancer: {}
kubeadm: []
hosts:
  - { name: host-1, address: 10.10.102.91, roles: [master, node, etcd] }
  - { name: host-2, address: 10.10.102.92, roles: [master, node, etcd] }
  - { name: host-3, address: 10.10.102.93, roles: [master, node, etcd] }
