# The API's address is the own address of the first host.
vip: 10.10.102.91
dns: deployment
kubeadm: []
hosts:
  - { name: host-1, address: 10.10.102.91, roles: [master, node, etcd] }
  - { name: host-2, address: 10.10.102.92, roles: [master, node, etcd] }
  - { name: host-3, address: 10.10.102.93, roles: [master, node, etcd] }
