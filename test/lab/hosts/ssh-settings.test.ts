// A login with the settings of an ssh_config, at a real sshd.
import { execFile, spawn } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, afterEach, beforeAll, describe, expect, test, vi } from 'vitest';
import { resolveSshTarget } from '../../../harness/hosts/ssh/resolve.ts';
import type { SshTarget } from '../../../harness/hosts/ssh/target.ts';
import { waitFor } from '../../../harness/util/wait.ts';
import { openedHosts } from './ssh-hosts.ts';
import { type SshdContainer, startSshd, writeKey } from './sshd-container.ts';

const command = promisify(execFile);

describe('an ssh_config', () => {
  let sshd: SshdContainer;
  const open = openedHosts();
  beforeAll(async () => {
    sshd = await startSshd();
    // Few attempts, as on hardened hosts: keys of the agent that are not configured would use them up.
    await sshd.listen(2204, '-o MaxAuthTries=2');
    mkdirSync(join(sshd.folder, 'conf.d'));
  });
  afterAll(() => sshd.dispose());
  afterEach(() => {
    vi.unstubAllEnvs();
  });

  /** Resolves the host "one"; ssh(1) must be able to log in with the same file. */
  async function resolved(lines: readonly string[]): Promise<SshTarget> {
    const { folder, target } = sshd;
    const config = join(folder, 'config');
    writeFileSync(
      join(folder, 'conf.d/lab.conf'),
      `Host one\n${lines.map((line) => `  ${line}\n`).join('')}`,
    );
    writeFileSync(
      config,
      `Include ${folder}/conf.d/*.conf\nHost *\n  User root\n  ProxyCommand ${target.proxyCommand ?? 'none'}\n`,
    );
    const args = ['-F', config, '-o', 'BatchMode=yes', 'one', 'id', '-un'];
    expect((await command('ssh', args, { timeout: 30_000 })).stdout).toBe('root\n');
    return resolveSshTarget('one', 'sshd-host', { config });
  }

  test('can limit the agent to the configured keys, and name several files of known hosts', async () => {
    const socket = join(sshd.folder, 'several.sock');
    vi.stubEnv('SSH_AUTH_SOCK', socket);
    const agent = spawn('ssh-agent', ['-D', '-a', socket], { stdio: 'ignore' });
    await waitFor('socket of the agent', { timeoutMs: 10_000 }, () =>
      Promise.resolve(existsSync(socket) ? { done: undefined } : { missing: socket }),
    );
    const names = ['first', 'second', 'third', 'own'];
    for (const name of names) {
      writeKey(join(sshd.folder, name));
      await command('ssh-add', ['-q', join(sshd.folder, name)]);
      rmSync(join(sshd.folder, name));
    }
    const own = readFileSync(join(sshd.folder, 'own.pub'), 'utf8').trim();
    await sshd.inside.run(['sh', '-c', 'echo "$1" >> /root/.ssh/authorized_keys', 'sh', own]);
    try {
      const target = await resolved([
        'Port 2204',
        'IdentitiesOnly yes',
        `IdentityFile ${sshd.folder}/own.pub`,
        'HostKeyAlias sshd-host',
        `UserKnownHostsFile ${sshd.folder}/none ${sshd.folder}/known_hosts`,
      ]);
      expect((await open(target).run(['id', '-un'])).stdout).toBe('root\n');
    } finally {
      agent.kill();
    }
  });

  test('can accept new keys of hosts, which are remembered', async () => {
    const known = join(sshd.folder, 'accepted');
    const lines = [
      'HostName sshd-host',
      `IdentityFile ${sshd.folder}/key`,
      'StrictHostKeyChecking accept-new',
      'HashKnownHosts yes',
      `UserKnownHostsFile ${known}`,
    ];
    const target = await resolved(lines);
    const remembered = readFileSync(known, 'utf8');
    writeFileSync(known, '');
    await open(target).connect();
    expect(readFileSync(known, 'utf8')).toMatch(/^\|1\|\S+ ssh-ed25519 /);
    expect(readFileSync(known, 'utf8').trim().split(' ')[2]).toBe(remembered.trim().split(' ')[2]);
    expect(existsSync(`${known}.old`)).toBe(false);
    // OpenSSH finds the key that holdfast added.
    await resolved([...lines.filter((line) => !line.startsWith('Strict')), 'StrictHostKeyChecking yes']);
  });
});
