- name: Reload keepalived
  ansible.builtin.systemd:
    name: keepalived
    state: reloaded
