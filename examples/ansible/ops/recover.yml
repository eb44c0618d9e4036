# Step 1 when etcd has lost its quorum for good: restores the last snapshot on one control-plane node, and needs no other host.
# ansible-playbook ops/recover.yml -e first_node=cp-1
- name: Restore etcd on one node
  hosts: control_plane
  become: true
  gather_facts: false
  tasks:
    - when: inventory_hostname == first_node
      block:
        - name: Fence the other nodes, which may return with the old data
          ansible.builtin.import_tasks: fence.yml
          vars: { fence: present }

        - name: Keep the VIP here when they return
          ansible.builtin.include_role: { name: keepalived }
          vars: { keepalived_priority: 250 }
          when: first_node != groups.control_plane | first

        - name: Copy the snapshot
          ansible.builtin.copy: { src: ../backups/etcd.db, dest: /var/lib/etcd.db, mode: '0600' }

        # Without the bump, clients that still watch would miss changes.
        - name: Restore it beside the old data
          ansible.builtin.shell: >
            rm -rf /var/lib/etcd.new && etcdutl snapshot restore /var/lib/etcd.db --data-dir /var/lib/etcd.new
            --name {{ inventory_hostname }} --initial-advertise-peer-urls https://{{ ansible_host }}:2380
            --initial-cluster {{ inventory_hostname }}=https://{{ ansible_host }}:2380
            --initial-cluster-token restored-$(date +%s) --bump-revision 1000000000 --mark-compacted

        # Without etcd, an apiserver takes a minute to end by itself.
        - name: Stop the control plane
          ansible.builtin.shell: |
            mkdir -p /etc/kubernetes/stopped
            find /etc/kubernetes/manifests -name '*.yaml' -exec mv -t /etc/kubernetes/stopped {} +
            sleep 2
            while pkill -KILL -x 'etcd|kube-apiserver|kube-controller|kube-scheduler'; do sleep 1; done

        - name: Start it with the restored data
          ansible.builtin.shell: |
            mv /var/lib/etcd /var/lib/etcd.old-$(date +%s)
            mv /var/lib/etcd.new /var/lib/etcd
            mv /etc/kubernetes/stopped/*.yaml /etc/kubernetes/manifests

        - name: Wait for the API
          ansible.builtin.command: kubectl --kubeconfig /etc/kubernetes/admin.conf --request-timeout 2s get --raw /readyz
          register: ready
          until: ready.rc == 0
          retries: 90
          delay: 1
          changed_when: false
