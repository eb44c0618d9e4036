# The lab: production's hosts and addresses, with the files that render.yml writes to build/.
network: 10.10.40.0/23
vip: 10.10.40.10/32
dns: deployment
hosts:
  - { name: cp-1, address: 10.10.40.11, roles: [master, etcd] }
  - { name: cp-2, address: 10.10.40.12, roles: [master, etcd] }
  - { name: cp-3, address: 10.10.40.13, roles: [master, etcd] }
  - { name: worker-1, address: 10.10.41.21, roles: [node] }
  - { name: worker-2, address: 10.10.41.22, roles: [node] }
files:
  cp-1: build/cp-1
  cp-2: build/cp-2
  cp-3: build/cp-3
kubeadm: [build/cp-1/etc/kubeadm/kubeadm.yaml]
