# Configures the real hosts. containerd, kubelet and kubeadm come with our machine image.
- name: Configure the control plane
  hosts: control_plane
  become: true
  serial: 1
  roles: [haproxy, keepalived, kubeadm]
