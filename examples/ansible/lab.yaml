# The lab: production's hosts and addresses, and the command that installs production.
network: 10.10.40.0/23
vip: 10.10.40.10
interface: ens192
names: { api.k8s.example.internal: 10.10.40.10 }
hosts:
  - { name: cp-1, address: 10.10.40.11, roles: [master, etcd] }
  - { name: cp-2, address: 10.10.40.12, roles: [master, etcd] }
  - { name: cp-3, address: 10.10.40.13, roles: [master, etcd] }
  - { name: worker-1, address: 10.10.41.21, roles: [node] }
  - { name: worker-2, address: 10.10.41.22, roles: [node] }
provision:
  - ansible-playbook site.yml
supply: [] # nothing may come from holdfast, not even the cluster
