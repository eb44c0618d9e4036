- name: Create the cluster
  when: inventory_hostname == first_node
  block:
    - name: Write the configuration for kubeadm init
      ansible.builtin.template:
        src: kubeadm.yaml.j2
        dest: /etc/kubernetes/kubeadm.yaml
        mode: '0644'

    - name: Initialise the first node
      ansible.builtin.command:
        cmd: kubeadm init --config /etc/kubernetes/kubeadm.yaml
        creates: /etc/kubernetes/admin.conf

    - name: Get what the other nodes need to join
      ansible.builtin.shell: |
        kubeadm token create --ttl 15m --print-join-command
        kubeadm init phase upload-certs --upload-certs --config /etc/kubernetes/kubeadm.yaml | tail -n 1
      register: join
      changed_when: false
      no_log: true

- name: Join the other nodes
  vars:
    lines: '{{ hostvars[first_node].join.stdout_lines }}'
  block:
    - name: Start to join the workers
      when: "'workers' in group_names"
      ansible.builtin.command:
        cmd: '{{ lines[0] }}'
        creates: /etc/kubernetes/kubelet.conf
      async: 300
      poll: 0
      register: joining

    - name: Join the control-plane nodes, one at a time
      when: "'control_plane' in group_names"
      ansible.builtin.command:
        cmd: '{{ lines[0] }} --control-plane --certificate-key {{ lines[1] }}'
        creates: /etc/kubernetes/kubelet.conf
      throttle: 1

    - name: Wait for the workers
      when: "'workers' in group_names"
      ansible.builtin.async_status:
        jid: '{{ joining.ansible_job_id }}'
      register: joined
      until: joined.finished
      retries: 300
      delay: 1
