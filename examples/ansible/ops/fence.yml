- name: Block or allow etcd and the apiservers of the other nodes
  ansible.builtin.iptables:
    chain: OUTPUT
    action: insert
    protocol: tcp
    destination: "{{ groups.control_plane | reject('eq', first_node) | map('extract', hostvars, 'ansible_host') | join(',') }}"
    destination_ports: ['2379', '2380', '{{ apiserver_port }}']
    jump: REJECT
    state: '{{ fence }}'
