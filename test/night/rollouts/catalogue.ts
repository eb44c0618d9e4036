// Commits to examples/ansible that differ in what they cost a running cluster: six bad ones, their safe forms, a new host, and an empty one.
export interface Rollout {
  readonly name: string;
  /** Each has a file, a text in it, and what replaces that text. The empty text is the end of the file. */
  readonly edits: readonly (readonly [string, string, string])[];
  /** Absent for a commit that must pass. */
  readonly cause?: string;
  /** What the first screen must say. */
  readonly says: RegExp;
}

const VARIABLES = 'inventory/group_vars/all.yml';
const FLAG = [VARIABLES, 'apiserver_flags: []', 'apiserver_flags: [--audit-log-maxage=30]'] as const;
const ROUTER_ID = ['inventory/group_vars/control_plane.yml', 'router_id: 40', 'router_id: 41'] as const;

const etcdPlay = (serial: number) =>
  [
    'site.yml',
    '',
    `
- hosts: control_plane
  become: true
  gather_facts: false
  serial: ${serial}
  tasks:
    - command: pgrep -x etcd
      register: old
    - name: Keep more snapshots
      lineinfile: { path: /etc/kubernetes/manifests/etcd.yaml, insertafter: '^    - etcd$', line: '    - --max-snapshots=9' }
    - shell: pid=$(pgrep -x etcd) && [ $pid != {{ old.stdout }} ] && curl -sf -m 2 http://127.0.0.1:2381/health && sleep 5
      register: ready
      until: ready.rc == 0
      retries: 120
      delay: 1
`,
  ] as const;

const rebootPlay = (serial: number) =>
  [
    'site.yml',
    '',
    `
- hosts: control_plane
  become: true
  gather_facts: false
  serial: ${serial}
  tasks:
    - name: Install the new kernel
      copy: { dest: /etc/kernel-release, content: '6.1' }
      notify: [Reboot, Wait for the apiserver]
  handlers:
    - name: Reboot
      reboot: { reboot_timeout: 200 }
    - name: Wait for the apiserver
      shell: curl -sfk -m 2 https://127.0.0.1:{{ apiserver_port }}/readyz && sleep 5
      register: ready
      until: ready.rc == 0
      retries: 120
      delay: 1
`,
  ] as const;

const STOP_STANDBYS = `- hosts: control_plane
  become: true
  gather_facts: false
  tasks:
    - shell: ip address | grep -qF ' {{ api_vip }}/' || systemctl stop keepalived
    - shell: sed -i 's/virtual_router_id 40/virtual_router_id 41/' /etc/keepalived/keepalived.conf && systemctl try-restart keepalived
    - shell: sleep 6

- name: Set up the address`;

export const ROLLOUTS: readonly Rollout[] = [
  {
    name: 'apiservers-together',
    edits: [FLAG, ['site.yml', '  serial: 1\n', '']],
    cause: 'apiservers-restart-together',
    says: /Applying this commit takes the API down for .*Set the flags of the apiserver.*kube-apiserver on cp-\d, cp-\d and cp-\d/,
  },
  {
    name: 'etcd-together',
    edits: [etcdPlay(3)],
    cause: 'etcd-members-restart-together',
    says: /Keep more snapshots/,
  },
  {
    name: 'no-wait',
    edits: [FLAG, ['roles/apiserver_flags/tasks/main.yml', '  notify: Wait for the new apiserver\n', '']],
    cause: 'restarts-without-waiting',
    says: /Applying this commit takes the API down/,
  },
  {
    name: 'router-id-by-host',
    edits: [ROUTER_ID, ['site.yml', '  roles: [haproxy', '  serial: 1\n  roles: [haproxy']],
    cause: 'vip-settings-differ',
    says: /two nodes active at once/,
  },
  {
    name: 'port-before-clients',
    edits: [[VARIABLES, 'api_port: 8443', 'api_port: 9443']],
    cause: 'balancer-leaves-its-clients',
    says: /Listen on both ports first/,
  },
  {
    name: 'reboot-together',
    edits: [rebootPlay(3)],
    cause: 'hosts-reboot-together',
    says: /takes the API down until the boot.*the outage began after “Reboot”/,
  },
  { name: 'reboot-in-turn', edits: [rebootPlay(1)], says: /containerd on cp-1, cp-2 and cp-3/ },
  { name: 'apiservers-in-turn', edits: [FLAG], says: /kube-apiserver on cp-1, cp-2 and cp-3/ },
  {
    name: 'etcd-in-turn',
    edits: [etcdPlay(1)],
    says: /etcd on cp-1, cp-2 and cp-3/,
  },
  {
    name: 'router-id-at-once',
    edits: [ROUTER_ID, ['site.yml', '- name: Set up the address', STOP_STANDBYS]],
    says: /keepalived on cp-/,
  },
  {
    name: 'both-ports',
    edits: [
      [
        'roles/haproxy/templates/haproxy.cfg.j2',
        '    default_backend',
        '    bind :9443\n    default_backend',
      ],
    ],
    says: /haproxy on cp-/,
  },
  {
    name: 'new-worker',
    edits: [
      ['lab.yaml', 'provision:', '  - { name: worker-3, address: 10.10.41.23, roles: [node] }\nprovision:'],
      ['inventory/hosts.yml', '', '    worker-3: { ansible_host: 10.10.41.23 }\n'],
    ],
    says: /kubelet on worker-3/,
  },
  { name: 'empty', edits: [], says: /nothing changed on any host/ },
];
