# The database with Patroni's defaults. All three topologies have one name, so that they can use the same lab.
name: database
balancer: {}
hosts:
  - { name: cp-1, address: 10.10.102.91, roles: [master, etcd] }
  - { name: cp-2, address: 10.10.102.92, roles: [master, etcd] }
  - { name: cp-3, address: 10.10.102.93, roles: [master, etcd] }
  - { name: w-1, address: 10.10.103.96, roles: [node] }
  - { name: w-2, address: 10.10.103.97, roles: [node] }
application:
  manifests: [manifests, settings/default.yaml]
