- name: Install HAProxy
  ansible.builtin.apt:
    name: haproxy
  when: not render_root

- name: Create the folders of HAProxy
  ansible.builtin.file:
    path: '{{ render_root }}{{ item }}'
    state: directory
    mode: '0755'
  loop: [/etc/haproxy, /etc/systemd/system-preset]

- name: Configure HAProxy
  ansible.builtin.template:
    src: haproxy.cfg.j2
    dest: '{{ render_root }}/etc/haproxy/haproxy.cfg'
    mode: '0644'
  notify: Reload HAProxy

- name: Record whether HAProxy starts at boot
  ansible.builtin.copy:
    content: "{{ 'enable' if haproxy_enabled else 'disable' }} haproxy.service\n"
    dest: '{{ render_root }}/etc/systemd/system-preset/50-haproxy.preset'
    mode: '0644'

- name: Start HAProxy
  ansible.builtin.systemd:
    name: haproxy
    state: started
    enabled: '{{ haproxy_enabled }}'
  when: not render_root
