- name: Install keepalived
  ansible.builtin.apt:
    name: [keepalived, curl]
  when: not render_root

- name: Create the folders of keepalived
  ansible.builtin.file:
    path: '{{ render_root }}{{ item }}'
    state: directory
    mode: '0755'
  loop: [/etc/keepalived, /etc/systemd/system-preset]

- name: Write the health check
  ansible.builtin.template:
    src: check-api.sh.j2
    dest: '{{ render_root }}/etc/keepalived/check-api.sh'
    mode: '0755'

- name: Configure keepalived
  ansible.builtin.template:
    src: keepalived.conf.j2
    dest: '{{ render_root }}/etc/keepalived/keepalived.conf'
    mode: '0644'
  notify: Reload keepalived

- name: Record whether keepalived starts at boot
  ansible.builtin.copy:
    content: "{{ 'enable' if keepalived_enabled else 'disable' }} keepalived.service\n"
    dest: '{{ render_root }}/etc/systemd/system-preset/50-keepalived.preset'
    mode: '0644'

- name: Start keepalived
  ansible.builtin.systemd:
    name: keepalived
    state: started
    enabled: '{{ keepalived_enabled }}'
  when: not render_root
