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
    vi.unstubAllEnvs();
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

test('without Docker, writes a skeleton that says why, and never overwrites it', async () => {
  vi.stubEnv('DOCKER_HOST', 'unix:///nonexistent').stubEnv(
    'HOLDFAST_STATE_DIR',
    join(process.cwd(), 'state'),
  );
  expect(await init()).toMatch(/skeleton.*\ncreated holdfast.yaml\n[^]*only in a container of Docker/);
  expect(() => loadTopology('lab.yaml', 'lab')).toThrow(/lab.yaml:\d+:\d+: hosts\[0\].name: found FILL_IN/);
  writeFileSync('lab.yaml', 'mine');
  await expect(init()).rejects.toMatchObject({ exitCode: 3, message: 'lab.yaml already exists' });
  expect(readFileSync('lab.yaml', 'utf8')).toBe('mine');
});

test('a repository of scripts gets a skeleton with its endpoint, which a lab accepts once it is filled in', async () => {
  rmSync('hosts');
  rmSync('site.yml');
  symlinkSync('.', 'loop');
  writeFileSync(
    'install.sh',
    'VIP=10.1.0.10\nvirt-install cp1\nkubeadm init --control-plane-endpoint $VIP:6443\n',
  );
  expect(await init()).toMatch(/install.sh creates machines[^]*found kubeadm in install.sh/);
  const values = ['cp1', '10.1.0.11', 'all', 'install.sh'];
  writeFileSync(
    'lab.yaml',
    readFileSync('lab.yaml', 'utf8').replaceAll('FILL_IN', () => values.shift() ?? ''),
  );
  expect(loadTopology('lab.yaml', 'lab').topology.vip.address).toBe('10.1.0.10');
});

test('with a folder, creates the examples also in such a repository', async () => {
  expect(await init('chaos')).toContain('created chaos/');
  expect(existsSync('lab.yaml')).toBe(false);
  await expect(init('other', '--inventory', 'hosts')).rejects.toThrow(/cannot be combined with a folder/);
});
