# kubeadm with Calico and kube-vip, as the official guides install them. The scheduled workflow replaces the first key with each system in turn.
os: debian:12
interface: ens192
# With a second worker, two cores are saturated for minutes after a failover.
hosts:
  - { name: cp-1, address: 10.62.0.11 }
  - { name: cp-2, address: 10.62.0.12 }
  - { name: cp-3, address: 10.62.0.13 }
  - { name: worker-1, address: 10.62.0.21 }
provision: [bash install.sh]
