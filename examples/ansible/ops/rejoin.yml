# Step 2, once the other control-plane nodes are back or replaced: deletes what they remember, and joins them as new nodes.
# ansible-playbook ops/rejoin.yml -e first_node=cp-1
- name: Reset the other nodes
  hosts: control_plane
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Delete their control plane and their etcd data
      when: inventory_hostname != first_node
      ansible.builtin.shell: |
        systemctl stop kubelet
        pkill -KILL -x 'etcd|kube-apiserver|kube-controller|kube-scheduler'
        kubeadm reset phase cleanup-node && rm -rf /var/lib/etcd

    - when: inventory_hostname == first_node
      block:
        - name: Remove them from the cluster
          ansible.builtin.shell: |
            export KUBECONFIG=/etc/kubernetes/admin.conf
            kubectl delete node {{ item }} --ignore-not-found &&
              kubectl delete pods --all-namespaces --field-selector spec.nodeName={{ item }} --force
          loop: "{{ groups.control_plane | reject('eq', first_node) }}"

        - name: Lift the fence
          ansible.builtin.import_tasks: fence.yml
          vars: { fence: absent }

- name: Install and join them
  ansible.builtin.import_playbook: ../site.yml
