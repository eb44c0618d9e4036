# Writes the files of each host to build/<host>, with the roles of site.yml. It contacts no host.
- name: Render the files of the control plane
  hosts: control_plane
  gather_facts: false
  vars:
    ansible_connection: local
    ansible_python_interpreter: '{{ ansible_playbook_python }}'
    render_root: '{{ playbook_dir }}/build/{{ inventory_hostname }}'
  pre_tasks:
    - name: Remove the files of the last rendering
      ansible.builtin.file:
        path: '{{ render_root }}'
        state: absent
  roles: [haproxy, keepalived, kubeadm]
