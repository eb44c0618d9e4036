- name: Install keepalived
  ansible.builtin.apt:
    name: [keepalived, curl]
    cache_valid_time: 3600

- name: Write the health check
  ansible.builtin.template:
    src: check-api.sh.j2
    dest: /etc/keepalived/check-api.sh
    mode: '0755'

- name: Configure keepalived
  ansible.builtin.template:
    src: keepalived.conf.j2
    dest: /etc/keepalived/keepalived.conf
    mode: '0644'
  notify: Reload keepalived

- name: Start keepalived
  ansible.builtin.systemd:
    name: keepalived
    state: started
    enabled: '{{ keepalived_enabled }}'
