- name: Reload HAProxy
  ansible.builtin.systemd:
    name: haproxy
    state: reloaded
  when: not render_root
