# examples/ansible on blank hosts. The roles and the VIP are left for holdfast to find.
os: debian:12
network: 10.10.40.0/23
interface: ens192
names: { api.k8s.example.internal: 10.10.40.10 }
hosts:
  - { name: cp-1, address: 10.10.40.11 }
  - { name: cp-2, address: 10.10.40.12 }
  - { name: cp-3, address: 10.10.40.13 }
  - { name: worker-1, address: 10.10.41.21 }
  - { name: worker-2, address: 10.10.41.22 }
provision:
  - bash tools.sh
  - cd example && ansible all --become --module-name script --args ../packages.sh
  - cd example && ansible-playbook site.yml
