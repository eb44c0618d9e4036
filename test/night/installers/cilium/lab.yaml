# kubeadm with Cilium, on hosts that have Kubernetes already.
hosts:
  - { name: cp-1, address: 10.64.0.11 }
  - { name: worker-1, address: 10.64.0.21 }
provision:
  - hosts: cp-1
    run: kubeadm init --pod-network-cidr 10.244.0.0/16 && kubeadm token create --print-join-command > join.sh
  - { hosts: worker-1, run: bash join.sh }
  - hosts: cp-1
    run: kubectl --kubeconfig /etc/kubernetes/admin.conf create --filename https://helm.cilium.io/cilium.yaml
