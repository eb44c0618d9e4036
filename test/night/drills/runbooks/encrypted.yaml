# The layout kubeadm, with encrypted Secrets.
kubeadm: [kubeadm.yaml]
files: { masters: files }
balancer: { port: 8443 }
hosts:
  - { name: cp-1, address: 10.10.102.91, roles: [master, etcd] }
  - { name: cp-2, address: 10.10.102.92, roles: [master, etcd] }
  - { name: cp-3, address: 10.10.102.93, roles: [master, etcd] }
  - { name: worker-1, address: 10.10.103.96, roles: [node] }
