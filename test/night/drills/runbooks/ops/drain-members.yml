- hosts: all
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Stop etcd on every member
      ansible.builtin.command: mv /etc/kubernetes/manifests/etcd.yaml /root
