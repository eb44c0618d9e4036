# Replaces one dead control-plane node, also the first, by a new machine with its name and address. The API stays up, and no data is lost.
# ansible-playbook ops/replace.yml -e node=cp-1
- name: Let a healthy node take the part of the first
  hosts: control_plane, workers
  gather_facts: false
  tasks:
    - name: Choose it
      ansible.builtin.set_fact:
        first_node: "{{ groups.control_plane | reject('eq', node) | first }}"

- name: Forget the dead node
  hosts: control_plane
  become: true
  gather_facts: false
  any_errors_fatal: true
  environment:
    KUBECONFIG: /etc/kubernetes/admin.conf
    ETCDCTL_CACERT: /etc/kubernetes/pki/etcd/ca.crt
    ETCDCTL_CERT: /etc/kubernetes/pki/etcd/server.crt
    ETCDCTL_KEY: /etc/kubernetes/pki/etcd/server.key
    ETCDCTL_ENDPOINTS: https://127.0.0.1:2379
  tasks:
    - when: inventory_hostname == first_node
      block:
        # A new member cannot join while etcd lists the old one. etcd refuses the change for a few seconds after an election.
        - name: Remove its etcd member
          ansible.builtin.shell: |
            members=$(etcdctl member list) || exit
            id=$(echo "$members" | awk -F ', ' '$3 == "{{ node }}" { print $1 }')
            [ -z "$id" ] || etcdctl member remove "$id"
          register: removed
          until: removed.rc == 0
          retries: 30
          delay: 2

        - name: Remove its Node and its pods
          ansible.builtin.shell: |
            kubectl --request-timeout 5s delete node {{ node }} --ignore-not-found &&
              kubectl --request-timeout 5s delete pods --all-namespaces --field-selector spec.nodeName={{ node }} --force
          register: deleted
          until: deleted.rc == 0
          retries: 30
          delay: 2

- name: Install and join the new machine
  ansible.builtin.import_playbook: ../site.yml
