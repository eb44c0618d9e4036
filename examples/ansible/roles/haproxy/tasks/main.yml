- name: Install HAProxy
  ansible.builtin.apt:
    name: haproxy
    cache_valid_time: 3600

- name: Configure HAProxy
  ansible.builtin.template:
    src: haproxy.cfg.j2
    dest: /etc/haproxy/haproxy.cfg
    mode: '0644'
  notify: Reload HAProxy

- name: Start HAProxy
  ansible.builtin.systemd:
    name: haproxy
    state: started
    enabled: '{{ haproxy_enabled }}'
