# etcd on five control-plane nodes, as kubeadm lays it out. Without DNS, because seven hosts already fill two cores.
hosts:
  - { name: cp-1, address: 10.10.102.91, roles: [master, etcd] }
  - { name: cp-2, address: 10.10.102.92, roles: [master, etcd] }
  - { name: cp-3, address: 10.10.102.93, roles: [master, etcd] }
  - { name: cp-4, address: 10.10.102.94, roles: [master, etcd] }
  - { name: cp-5, address: 10.10.102.95, roles: [master, etcd] }
  - { name: worker-1, address: 10.10.103.96, roles: [node] }
  - { name: worker-2, address: 10.10.103.97, roles: [node] }
