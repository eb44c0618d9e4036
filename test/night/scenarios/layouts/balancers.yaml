# Two separate balancers hold the VIP.
dns: deployment
kubeadm: []
hosts:
  - { name: lb-1, address: 10.10.102.81, roles: [balancer] }
  - { name: lb-2, address: 10.10.102.82, roles: [balancer] }
  - { name: cp-1, address: 10.10.102.91, roles: [master, etcd] }
  - { name: cp-2, address: 10.10.102.92, roles: [master, etcd] }
  - { name: cp-3, address: 10.10.102.93, roles: [master, etcd] }
  - { name: worker-1, address: 10.10.103.96, roles: [node] }
  - { name: worker-2, address: 10.10.103.97, roles: [node] }
