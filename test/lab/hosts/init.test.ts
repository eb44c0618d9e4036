// holdfast init, with the real Ansible and Vagrant in their container.
import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { parse } from 'yaml';
import { loadTopology } from '../../../harness/config/read-topology.ts';

type Files = Readonly<Record<string, string | Buffer>>;
vi.setConfig({ testTimeout: 600_000 });

function init(files: Files, ...words: readonly string[]) {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-init-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  for (const [name, content] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), content, { mode: name.startsWith('bin/') ? 0o755 : 0o644 });
  }
  const command = [join(import.meta.dirname, '../../../bin/holdfast.mjs'), 'init', ...words];
  const { status, stdout, stderr } = spawnSync('node', command, { cwd: folder, encoding: 'utf8' });
  const path = join(folder, 'lab.yaml');
  const text = existsSync(path) ? readFileSync(path, 'utf8') : '';
  if (status === 0 && !text.includes('FILL_IN')) loadTopology(path, 'lab');
  return { status, folder, text, output: stdout + stderr, lab: parse(text) };
}

const MASTERS = '[masters]\ncp[1:2] ansible_host="{{ net }}.1{{ inventory_hostname[-1] }}"\n';
const ANSIBLE = {
  'inventory/masters.ini': `${MASTERS}[postgres_master]\ndb1 ansible_host=10.1.0.31\n`,
  'inventory/workers.ini': '[workers]\nw1 ansible_host=10.1.0.21\n',
  'inventory/group_vars/all/main.yml': 'net: 10.1.0\nvip: "{{ net }}.10"\n',
  'inventory/group_vars/all/main.yml.bak': 'vip: 10.1.0.99\n',
  'site.yml':
    '- hosts: masters\n  tasks:\n    - apt: name=kubelet,kubeadm\n    - command: kubeadm init --control-plane-endpoint {{ vip }}\n',
  'apps.yml': '- hosts: masters\n  tasks:\n    - debug: { msg: run site.yml first }\n',
  'requirements.txt': 'ansible==10.7.0\n',
  'requirements.yml': 'collections: [community.general]\n',
};

test('Ansible decides on the hosts and their variables, however the files were saved', () => {
  const { lab, text } = init(ANSIBLE);
  expect(lab).toEqual({
    os: 'debian:12',
    vip: '10.1.0.10',
    hosts: [
      { name: 'cp1', address: '10.1.0.11' },
      { name: 'cp2', address: '10.1.0.12' },
      { name: 'w1', address: '10.1.0.21' },
    ],
    provision: [
      'pip install -r requirements.txt',
      'ansible-galaxy install -r requirements.yml',
      "ansible-playbook -i inventory --limit 'all,localhost,!db1' site.yml",
    ],
  });
  const saved = Object.entries(ANSIBLE).map(([name, one]) => [
    name,
    Buffer.from(`\uFEFF${one.replaceAll('\n', '\r\n')}`, 'utf16le'),
  ]);
  expect(init(Object.fromEntries(saved)).text).toBe(text);
});

test('a host may have its user before it, and a program is no inventory', () => {
  const { lab } = init({
    ...ANSIBLE,
    'inventory/workers.ini': '[workers]\nubuntu@10.1.0.21\n',
    'bin/terraform-inventory': Buffer.alloc(2 ** 21),
  });
  expect(lab.hosts).toHaveLength(3);
  expect(lab.hosts[2]).toMatchObject({ address: '10.1.0.21' });
});

test('ansible.cfg may name several sources, and what Git ignores or the environment gives is passed', () => {
  const { lab, text } = init({
    ...ANSIBLE,
    'ansible.cfg': '[defaults]\ninventory = inventory/masters.ini,inventory/workers.ini\n',
    '.gitignore': 'secret.yml',
    'inventory/group_vars/all/secret.yml': "word: MadeUpWord\nother: \"{{ lookup('env', 'JOIN') }}\"\n",
  });
  expect(lab.hosts).toHaveLength(3);
  expect(lab.provision.at(-1)).toMatchObject({
    run: expect.not.stringContaining(' -i '),
    with: ['JOIN', 'inventory/group_vars/all/secret.yml'],
  });
  expect(text).not.toContain('MadeUpWord');
});

test.each<[string, Files, RegExp]>([
  [
    'two inventories',
    {
      'inventory/masters.ini': '',
      'inventory/workers.ini': '',
      'inventory/a.ini': MASTERS,
      'inventory/b.ini': MASTERS,
    },
    /FILL_IN.*found inventory\/a.ini, inventory\/b.ini/,
  ],
  [
    'two playbooks',
    { 'site.yml': '- hosts: all', 'a.yml': ANSIBLE['site.yml'], 'b.yml': ANSIBLE['site.yml'] },
    /FILL_IN # .*a.yml, apps.yml, b.yml/,
  ],
  [
    'a vault',
    { 'inventory/group_vars/all/vault.yml': '$ANSIBLE_VAULT;1.1;AES256\n00\n' },
    /password-file FILL_IN/,
  ],
  [
    'two networks',
    { 'inventory/workers.ini': '[workers]\nw1 ansible_host=10.2.0.21' },
    /w1, address: FILL_IN.*too far/,
  ],
  [
    'a broken inventory',
    { 'inventory/masters.ini': '[masters]\ncp1 MadeUpWord\n', 'inventory/workers.ini': '' },
    /masters.ini:2: Expected key=value host variable assignment\n/,
  ],
])('with %s, a line is left to fill in', (_, files, line) => {
  expect(init({ ...ANSIBLE, ...files }).text).toMatch(line);
});

const vagrant = (own: string, before = ''): Files => ({
  'cp.sh': '#!/bin/sh\nkubeadm init --control-plane-endpoint $VIP\n',
  Vagrantfile: `${before}
Vagrant.configure("2") do |config|
  config.hostmanager.enabled = true
  config.vm.provision "setup", type: "shell", path: "generic.sh"
  config.vm.define("spare", autostart: false)
  "11  12".split(" ").each do |last|
    config.vm.define "cp#{last}" do |m|
      m.vm.network :private_network, ip: "10.2.0.#{last}"
      m.vm.provision "setup", type: "shell", path: "cp.sh", env: { VIP: ENV.fetch("VIP", "10.2.0.10") }
      ${own}
    end
  end
end`,
});

test('Vagrant decides on the machines and their provisioners, and nothing runs on this machine', () => {
  const { lab, folder } = init(
    vagrant('m.vm.synced_folder "shared", "/vagrant/shared"', 'system("touch ran")'),
  );
  expect(lab).toEqual({
    vip: '10.2.0.10',
    hosts: [
      { name: 'cp11', address: '10.2.0.11' },
      { name: 'cp12', address: '10.2.0.12' },
    ],
    provision: [
      { hosts: 'all', run: 'sudo -u vagrant mkdir -p shared' },
      { hosts: 'all', run: 'cd ~vagrant && VIP=10.2.0.10 sh ~-/cp.sh' },
    ],
  });
  expect(existsSync(join(folder, 'ran'))).toBe(false);
});

test('no secret enters lab.yaml, and the command gets each from its variable', () => {
  const own = `m.vm.provision "shell", args: [S["word"], "x#{ENV["JOIN"]}"], env: { DB_PASSWORD: "MadeUp1" }, inline: "false; echo '#{TOKEN}' $1 $2 $DB_PASSWORD"
      m.vm.provision "shell", inline: "true", env: { LOGIN: "MadeUp2" }, sensitive: true
      m.vm.provision "shell", inline: "true", env: { CODED: [S["word"]].pack("m0") }`;
  const { lab, text, output } = init({
    ...vagrant(own, 'require "yaml"; S = YAML.load_file("secrets.yml"); TOKEN = `cat .token`.strip'),
    '.gitignore': 'secrets.yml\n.token',
    'secrets.yml': 'word: MadeUp3',
    '.token': 'MadeUp4\n',
  });
  expect(text + output).not.toMatch(/MadeUp|TWFk/);
  const [, { run, with: passed }] = lab.provision;
  expect(passed.toSorted()).toEqual(['DB_PASSWORD', 'JOIN', 'TOKEN', 'WORD']);
  const env = { PATH: process.env.PATH, DB_PASSWORD: 'a', JOIN: 'b', TOKEN: 'c', WORD: 'd' };
  const script = run.replace('~vagrant', '.').replaceAll('/tmp/vagrant-shell', 'script');
  const cwd = mkdtempSync(join(tmpdir(), 'holdfast-init-'));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  expect(execFileSync('bash', ['-ec', script], { cwd, env, encoding: 'utf8' })).toBe('c d xb a\n');
});

test.each([
  ['m.vm.provision "puppet"', 'FILL_IN } # Vagrantfile:10 has the provisioner puppet'],
  [
    'm.trigger.after(:up) { |t| t.run_remote = { inline: "id" } }',
    'FILL_IN } # Vagrantfile:10 has a trigger',
  ],
  ['m.vm.synced_folder "../a", "/a"', 'FILL_IN } # Vagrantfile shares ../a'],
  ['def loop = loop; loop', 'Vagrant cannot load Vagrantfile: Vagrantfile:10: stack level too deep'],
])('%s leaves a line to fill in', (line, expected) => {
  expect(init(vagrant(line)).text).toContain(expected);
});

test.each<[string, Files, string]>([
  [
    'an inventory of 100,000 hosts',
    { ...ANSIBLE, 'inventory/workers.ini': '[workers]\nw[1:100000]' },
    'more than 200 hosts',
  ],
  ['a Vagrantfile that never ends', vagrant('', 'loop { sleep 1 }'), 'Vagrantfile did not end within 20 s'],
])('%s is refused', (_, files, message) => {
  expect(init(files)).toMatchObject({ status: 3, text: '', output: expect.stringContaining(message) });
});
