// What the commands of `provision` find in a lab. They leave no cluster, so that the build ends soon; test/night/commits runs a whole installer.
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, test, vi } from 'vitest';
import { stringify } from 'yaml';
import { stateDirectory } from '../../../harness/hosts/state-directory.ts';
import { keptFolder } from '../../support/kept-folder.ts';
import { type Ended, startHoldfast } from '../../support/holdfast-command.ts';
import { remains } from '../../support/clusters/machine-remains.ts';

const HOSTS = [
  { name: 'CP-1', address: '10.10.60.11', roles: ['master', 'etcd'] },
  { name: 'cp-2', address: '10.10.60.12', roles: ['master', 'etcd'] },
];
const PLAYBOOK = `- hosts: all
  become: true
  tasks:
    - lineinfile: { path: /etc/hosts, line: 10.10.60.99 edited }
    - modprobe: { name: br_netfilter }
    - sysctl: { name: net.ipv4.ip_nonlocal_bind, value: '1' }
    - reboot: { post_reboot_delay: 2 }
    - command: getent hosts edited api.prod.test
`;
const KUBERNETES_SCRIPT = `#!/bin/bash -e
repository=https://pkgs.k8s.io/core:/stable:/v1.30/deb/
curl -fsSL \${repository}Release.key | gpg --dearmor -o /etc/apt/keyrings/kubernetes.gpg
echo "deb [signed-by=/etc/apt/keyrings/kubernetes.gpg] $repository /" > /etc/apt/sources.list.d/kubernetes.list
apt-get update && apt-get install -y kubeadm=1.30.1-1.1 tree
kubeadm config images pull --kubernetes-version 1.30.1
ctr -n k8s.io images ls -q | grep registry.k8s.io/kube-apiserver
hostname > /vagrant/written-by
`;

afterAll(() => void vi.unstubAllEnvs());

async function build(
  name: string,
  keys: object,
  files: Readonly<Record<string, string>> = {},
): Promise<Ended> {
  const folder = keptFolder(`installer/${name}`);
  const topology = stringify({
    vip: '10.10.60.10',
    hosts: HOSTS,
    names: { 'api.prod.test': '10.10.60.10' },
    ...keys,
  });
  mkdirSync(join(folder, 'repository'));
  for (const [file, text] of Object.entries({ ...files, 'lab.yaml': topology }))
    writeFileSync(join(folder, 'repository', file), text);
  const words = ['run', 'power-off-vip-holder', '--topology', join(folder, 'repository/lab.yaml')];
  return startHoldfast(stateDirectory(), ...words, '--reports', join(folder, 'reports')).ended;
}

test('the usual steps of an installer work, and a missing keepalived fails the run', async () => {
  const before = await remains();
  vi.stubEnv('NAMED', 'open-sesame').stubEnv('NOT_NAMED', 'x');
  const provision = [
    { run: 'echo "it is $NAMED"; test "$NAMED" = open-sesame -a -z "$NOT_NAMED"', with: ['NAMED'] },
    'test -z "$NAMED"; test -e /from-dockerfile',
    'ansible-playbook -i hosts.ini site.yml',
    { hosts: 'cp-2', run: 'kubernetes.sh' },
    'test "$(cat written-by)" = cp-2',
    '! curl -fsS https://git.prod.test/',
  ];
  const { exitCode, stdout } = await build(
    'usual',
    { provision, image: 'lab.Dockerfile' },
    {
      'hosts.ini':
        'CP-1 ansible_user=deploy ansible_port=2222\nb ansible_host=10.10.60.12 ansible_user=ubuntu\n',
      'site.yml': PLAYBOOK,
      'kubernetes.sh': KUBERNETES_SCRIPT,
      'lab.Dockerfile': 'ARG HOST_IMAGE\nFROM $HOST_IMAGE\nCOPY site.yml /from-dockerfile\n',
    },
  );
  expect(stdout).toContain('your commands left no keepalived.conf or kube-vip on cp-1, cp-2');
  expect(exitCode).toBe(3);
  const report = /^report: (.*)\/report\.html$/m.exec(stdout)?.[1] ?? '';
  expect(readFileSync(join(report, 'hosts/provision.log'), 'utf8')).toContain('it is ***');
  expect(await remains()).toEqual(before);
});

test('a failed command ends the build with its last lines, and names the limit that it met', async () => {
  const provision = [{ hosts: 'masters', run: 'curl -fsS https://get.tool.test/rpm || yum install tool' }];
  const { exitCode, stdout } = await build('failing', { provision });
  expect(stdout).toMatch(
    /provision\[0\] \(curl\) on cp-1 failed with exit code 127:\n.*403\n.*yum: command not found/,
  );
  expect(stdout).toMatch(/family of RHEL.*\n.*no route to https:\/\/get\.tool\.test\/rpm/);
  expect(exitCode).toBe(3);
});
