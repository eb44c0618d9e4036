# The addresses that were given out must stay on the disk. Otherwise other pods get them right after a boot, while kube-proxy still sends
# clients there, and a client that keeps its connection stays with the wrong pod.
- name: Connect the pods of this node to a bridge
  ansible.builtin.template:
    src: bridge.conflist.j2
    dest: /etc/cni/net.d/10-bridge.conflist
    mode: '0644'
  register: bridge

# A power cut can leave one of these files empty, and containerd then never starts that pod again.
- name: Delete the results of the last boot's network plugins
  ansible.builtin.copy:
    content: "R! /var/lib/cni/results\n"
    dest: /etc/tmpfiles.d/cni-results.conf
    mode: '0644'

# containerd does not notice a file that is moved into that folder.
- name: Restart containerd
  when: bridge.changed
  ansible.builtin.systemd: { name: containerd, state: restarted }

- name: Write the routes to the pods of the other nodes
  ansible.builtin.template:
    src: pod-routes.service.j2
    dest: /etc/systemd/system/pod-routes.service
    mode: '0644'
  register: routes

- name: Add these routes now, and at each boot
  ansible.builtin.systemd:
    name: pod-routes
    state: "{{ 'restarted' if routes.changed else 'started' }}"
    enabled: true
    daemon_reload: '{{ routes.changed }}'
