import { execFileSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { written } from '../../../test/no-lab/unit/advice/files.ts';
import { treeOf } from '../../../test/support/source-tree.ts';
import { proposeLab } from './propose.ts';
import { renderProposal } from './render.ts';

type Files = Readonly<Record<string, string>>;

const conf = (address: string, device = 'eth0'): string =>
  `vrrp_instance api {\n  interface ${device}\n  virtual_ipaddress {\n    # 10.9.9.9\n    ${address}\n  }\n}\n`;

const CONF = 'roles/vip/templates/keepalived.conf.j2';
const ANSIBLE: Files = {
  'inventory/prod.ini':
    '[control_nodes]\ncp-[1:2]\n[workers]\nw1 ansible_host=10.1.0.21\n[lb]\nedge ansible_host=10.1.0.31\n[nodes:children]\ncontrol_nodes\nworkers\n',
  'inventory/host_vars/cp-1.yml': 'ansible_host: "{{ net }}.11"',
  'inventory/host_vars/cp-2.yml': 'ansible_host: 10.1.0.12',
  'inventory/group_vars/all.yml': 'net: 10.1.0\napi: { address: "{{ net }}.10", name: api.corp }',
  'site.yml': '- import_playbook: balancers.yml\n- { hosts: nodes, roles: [{ role: cluster }] }',
  'balancers.yml': '- hosts: lb\n  roles: [vip]',
  'reset.yml': '- hosts: all\n  roles: [vip, cluster]',
  'roles/vip/defaults/main.yml': 'device: ens192\napi: { address: 192.0.2.1 }',
  'roles/vip/tasks/main.yml': '- apt: name=keepalived',
  'roles/cluster/tasks/main.yml': '- command: kubeadm init --control-plane-endpoint {{ api.name }}:6443',
  [CONF]: conf('{{ api.address }}/24', '{{ device }}'),
};

function textFor(files: Files, named?: string): string {
  const proposal = proposeLab(treeOf(files), named);
  return proposal ? renderProposal(proposal) : '';
}

const labFor = (files: Files, named?: string): Record<string, unknown> =>
  parse(textFor(files, named)) as Record<string, unknown>;

const without = (...paths: readonly string[]): Files =>
  Object.fromEntries(Object.entries(ANSIBLE).filter(([path]) => !paths.includes(path)));

test('proposes the lab of an Ansible repository', () => {
  expect(labFor(ANSIBLE)).toEqual({
    vip: '10.1.0.10',
    interface: 'ens192',
    names: { 'api.corp': '10.1.0.10' },
    hosts: [
      { name: 'cp-1', address: '10.1.0.11', roles: ['master', 'etcd'] },
      { name: 'cp-2', address: '10.1.0.12', roles: ['master', 'etcd'] },
      { name: 'w1', address: '10.1.0.21', roles: ['node'] },
      { name: 'edge', address: '10.1.0.31', roles: ['balancer'] },
    ],
    provision: ['ansible-playbook -i inventory/prod.ini site.yml'],
  });
});

test('runs Ansible in the folder of ansible.cfg, with its inventory and password file', () => {
  const files = {
    ...ANSIBLE,
    'inventory/other.ini': '[masters]\na\nb\n',
    'ansible.cfg': '[defaults]\ninventory = ./inventory/prod.ini\nvault_password_file = ~/.vault',
  };
  const moved = Object.fromEntries(Object.entries(files).map(([path, text]) => [`deploy/${path}`, text]));
  expect(labFor(moved)['provision']).toEqual([
    { run: 'cd deploy && ansible-playbook -i inventory/prod.ini site.yml', with: ['~/.vault'] },
  ]);
  expect(textFor(moved)).toMatch(/Other choices.*deploy\/inventory\/other.ini/);
  expect(labFor(moved, 'deploy/inventory/other.ini')['hosts']).toMatchObject([{ name: 'a' }, { name: 'b' }]);
});

test('separate etcd hosts, balancers on masters, and hosts that are only addresses', () => {
  const hosts =
    '[kube_control_plane]\n10.0.0.1\n[haproxy]\n10.0.0.1\n[etcd]\ne1 ansible_host=e1.corp ip=10.0.0.2\n[vip]\n10.0.0.9';
  expect(labFor({ ...without('inventory/prod.ini'), hosts })).toMatchObject({
    vip: '10.0.0.9',
    names: { 'e1.corp': '10.0.0.2' },
    hosts: [
      { name: 'master-1', address: '10.0.0.1', roles: ['master'] },
      { name: 'e1', address: '10.0.0.2', roles: ['etcd'] },
    ],
  });
});

test('recognises kube-vip', () => {
  const manifest = 'image: kube-vip\nenv:\n- name: address\n  value: "{{ api.address }}"';
  expect(labFor({ ...ANSIBLE, [CONF]: manifest })['vip']).toEqual({ by: 'kube-vip', address: '10.1.0.10' });
});

test.each<[string, Files, RegExp]>([
  ['no VIP', { ...ANSIBLE, [CONF]: conf('{{ lookup("env", "VIP") }}') }, /^vip: FILL_IN/m],
  ['two VIPs', { ...ANSIBLE, [CONF]: conf('10.1.0.8') + conf('10.1.0.9') }, /^vip: FILL_IN.*0\.8.*0\.9/m],
  [
    'two interfaces',
    { ...ANSIBLE, [CONF]: conf('10.1.0.8') + conf('10.1.0.8', 'eth1') },
    /^interface: FILL_IN/m,
  ],
  ['no address', without('inventory/host_vars/cp-2.yml'), /cp-2, address: FILL_IN/],
  ['no role', { ...ANSIBLE, 'inventory/prod.ini': '[masters]\na\n[not_masters]\nb' }, /name: b.*\[FILL_IN\]/],
  ['no inventory', without('inventory/prod.ini'), /name: FILL_IN.*-i FILL_IN site.yml/s],
  [
    'no main playbook',
    { ...ANSIBLE, 'site.yml': '- hosts: nodes\n  roles: [cluster]' },
    /prod.ini FILL_IN .*found balancers.yml, site.yml/,
  ],
  ['a vault', { ...ANSIBLE, 'group_vars/all.yml': '$ANSIBLE_VAULT;1.1;AES256\n00' }, /password-file FILL_IN/],
])('with %s, a line is left to fill in', (_, files, line) => {
  expect(textFor(files)).toMatch(line);
  expect(labFor(files)).toHaveProperty('hosts');
});

test('proposes nothing for a repository about something else', () => {
  expect(textFor({ hosts: '[masters]\ndb1', 'site.yml': '- hosts: masters', Vagrantfile: '' })).toBe('');
});

const vagrant = (common: string, own = ''): Files => ({
  'vip.sh': `#!/bin/sh\ncat <<E\n${conf('${VIP}', 'eth1')}E\nkubeadm init`,
  Vagrantfile: `Vagrant.configure("2") do |config|
  ${common}
  { "cp1" => 11, "cp2" => 12, "node1" => 21 }.each do |name, last|
    config.vm.define name do |one|
      one.vm.hostname = "#{name}.corp"
      one.vm.network :private_network, ip: "10.2.0.#{last}"
      ${own}
    end
  end
end`,
});

test('proposes the lab of a Vagrantfile', () => {
  const files = vagrant(
    `config.vm.synced_folder ".", "/vagrant"
    config.vm.provision "file", source: "conf", destination: "~/conf"
    config.vm.provision "shell", inline: "date", run: "never"`,
    `one.vm.provision "shell", path: "./vip.sh", env: { "VIP" => "10.2.0.10" } if last < 20
    one.vm.provision("shell") { |s| s.path = "join.sh"; s.args = [name, "a b"]; s.privileged = false } if last > 20`,
  );
  expect(labFor(files)).toEqual({
    vip: '10.2.0.10',
    interface: 'eth1',
    hosts: [
      { name: 'cp1', address: '10.2.0.11', roles: ['master', 'etcd'] },
      { name: 'cp2', address: '10.2.0.12', roles: ['master', 'etcd'] },
      { name: 'node1', address: '10.2.0.21', roles: ['node'] },
    ],
    provision: [
      { hosts: 'all', run: 'mkdir -p /home/vagrant && cp -rT conf /home/vagrant/conf' },
      { hosts: 'masters', run: 'VIP=10.2.0.10 sh vip.sh' },
      { hosts: 'nodes', run: "sudo -Hu vagrant env bash join.sh node1 'a b'" },
    ],
  });
});

test('an inventory takes addresses and node names from the Vagrantfile beside it', () => {
  const files = { ...without('inventory/prod.ini'), ...vagrant(''), hosts: '[masters]\ncp1.corp' };
  expect(labFor(files)).toMatchObject({
    hosts: [{ name: 'cp1', address: '10.2.0.11' }],
    names: { 'cp1.corp': '10.2.0.11' },
  });
});

test('an inline script keeps its arguments and variables', () => {
  const files = vagrant(
    `config.vm.provision "shell", args: "'x y'", env: { A: "it's" }, inline: <<~SH\ncat\necho "$A: $1"\nSH`,
  );
  const [command] = labFor(files)['provision'] as { run: string }[];
  const [path = ''] = written({ script: '' });
  const script = command?.run.replaceAll('/tmp/vagrant-shell', path).replace('bash', 'sh') ?? '';
  expect(execFileSync('sh', ['-c', script], { input: '', encoding: 'utf8' })).toBe("it's: x y\n");
});

test("Vagrant's Ansible provisioner gets the inventory that Vagrant would generate", () => {
  const files = vagrant(
    '',
    `one.vm.provision "ansible" do |a|
      a.playbook = "site.yml"; a.limit = "all"; a.groups = { "masters" => ["cp[1:2]"] }; a.extra_vars = { n: 2 }
    end if last == 21`,
  );
  expect(labFor(files)['provision']).toEqual([
    expect.stringMatching(
      /\ncp1 ansible_host=10.2.0.11 .*\[masters\]\ncp\[1:2\]\nEND\nansible-playbook -i \S+ --limit all -e '{"n":2}' site.yml$/s,
    ),
  ]);
});

test.each([
  ['config.vm.provision "puppet"', 'FILL_IN } # Vagrantfile:2 has the provisioner puppet'],
  ['config.vm.provision "shell", path: "a.sh", args: [`id`]', 'a.sh FILL_IN } # see Vagrantfile:2'],
  [
    'config.vm.provision "shell", path: "a.sh" if rand > 1',
    '- FILL_IN # only Ruby can tell what Vagrantfile:2',
  ],
  ['load "more.rb"', 'roles: [master, etcd] } # only Ruby can tell what Vagrantfile:2'],
])('%s leaves a line to fill in', (line, expected) => {
  expect(textFor(vagrant(line))).toContain(expected);
});
