- name: Note which apiserver runs
  ansible.builtin.command: pgrep -x kube-apiserver
  register: old_apiserver
  changed_when: false
  failed_when: false

# kubelet restarts the apiserver when its manifest changes. kubeadm upgrade drops this block, so run the playbook after it.
- name: Set the flags of the apiserver
  ansible.builtin.blockinfile:
    path: /etc/kubernetes/manifests/kube-apiserver.yaml
    insertbefore: '^    image:'
    block: "{% for flag in apiserver_flags %}    - {{ flag }}\n{% endfor %}"
  notify: Wait for the new apiserver
