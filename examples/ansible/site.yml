# Installs the cluster. containerd, kubelet and kubeadm come with our machine image.
- name: Set up the address of the API
  hosts: control_plane
  become: true
  gather_facts: false
  roles: [haproxy, keepalived]

- name: Set up Kubernetes
  hosts: control_plane, workers
  become: true
  gather_facts: false
  roles: [pod_network, kubeadm, dns]

- name: Roll out the flags of the apiservers
  hosts: control_plane
  become: true
  gather_facts: false
  serial: 1
  roles: [apiserver_flags]
