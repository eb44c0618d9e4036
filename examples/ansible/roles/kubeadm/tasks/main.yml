- name: Create the folder for kubeadm's configuration
  ansible.builtin.file:
    path: '{{ render_root }}/etc/kubeadm'
    state: directory
    mode: '0755'
  when: inventory_hostname == groups.control_plane | first

- name: Write the configuration for kubeadm init
  ansible.builtin.template:
    src: kubeadm.yaml.j2
    dest: '{{ render_root }}/etc/kubeadm/kubeadm.yaml'
    mode: '0644'
  when: inventory_hostname == groups.control_plane | first
