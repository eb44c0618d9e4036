import { existsSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Command } from 'commander';
import { beforeEach, expect, test, vi } from 'vitest';
import { loadTopology } from '../../config/read-topology.ts';
import { defineCommand } from './init.ts';

const PLAY = `- hosts: masters
  tasks:
    - apt: name=keepalived
    - command: kubeadm init --control-plane-endpoint {{ vip }}
`;
const HOSTS =
  '[masters]\ncp1 ansible_host=10.1.0.11\ncp2 ansible_host=10.1.0.12\n[all:vars]\nvip=10.1.0.10\n';

beforeEach(() => {
  const [before, folder] = [process.cwd(), mkdtempSync(join(tmpdir(), 'holdfast-init-'))];
  process.chdir(folder);
  writeFileSync('site.yml', PLAY);
  writeFileSync('hosts', HOSTS);
  return () => {
    vi.restoreAllMocks();
    process.chdir(before);
    rmSync(folder, { recursive: true });
  };
});

async function init(...words: readonly string[]): Promise<string> {
  const write = vi.spyOn(process.stdout, 'write').mockClear().mockReturnValue(true);
  const command = new Command();
  defineCommand(command);
  await command.parseAsync(words, { from: 'user' });
  return write.mock.calls.map(([text]) => String(text)).join('');
}

test('writes a topology that a lab accepts, and never overwrites it', async () => {
  symlinkSync('.', 'loop');
  expect(await init()).toBe(
    'created lab.yaml from hosts, with 2 hosts and 1 command\n→ holdfast run --topology lab.yaml --dry-run\n',
  );
  expect(loadTopology('lab.yaml', 'lab').topology).toMatchObject({
    vip: { address: '10.1.0.10' },
    provision: { commands: [{ run: 'ansible-playbook -i hosts site.yml' }] },
  });
  writeFileSync('lab.yaml', 'mine');
  await expect(init()).rejects.toMatchObject({ exitCode: 3, message: 'lab.yaml already exists' });
  expect(readFileSync('lab.yaml', 'utf8')).toBe('mine');
});

test('lists the lines to fill in, and the topology is refused until then', async () => {
  writeFileSync('site.yml', `${PLAY}  vars_files: [vault.yml]\n`);
  writeFileSync('vault.yml', '$ANSIBLE_VAULT;1.1;AES256\n00\n');
  expect(await init()).toMatch(/Replace FILL_IN in 1 line:\n {2}lab.yaml:8: /);
  expect(() => loadTopology('lab.yaml', 'lab')).toThrow(/lab.yaml:8:\d+: provision\[0\].run: found FILL_IN/);
});

test('says so if the hosts of the repository make no lab', async () => {
  writeFileSync('hosts', HOSTS.replace('0.12', '0.11'));
  expect(await init()).toMatch(/Edit the file before you run it:\n.*\nlab.yaml:6:/);
});

test('runs neither a dynamic inventory nor the commands of a Vagrantfile', async () => {
  writeFileSync('hosts', '#!/bin/sh\ntouch ran\n', { mode: 0o755 });
  writeFileSync('Vagrantfile', 'system("touch ran")\n`touch ran`\nFile.write("ran", "")\n');
  await expect(init('--inventory', 'hosts')).rejects.toThrow(/found no hosts in hosts/);
  expect(await init()).toContain('FILL_IN');
  expect(existsSync('ran')).toBe(false);
});

test('with a folder, creates the examples also in such a repository', async () => {
  expect(await init('chaos')).toContain('created chaos/');
  expect(existsSync('lab.yaml')).toBe(false);
  await expect(init('other', '--inventory', 'hosts')).rejects.toThrow(/cannot be combined with a folder/);
});
