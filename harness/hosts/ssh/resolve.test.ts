// SSH settings as OpenSSH's own client reads them.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir, userInfo } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, describe, expect, test, vi } from 'vitest';
import type { SshSettings } from '../../domain/description.ts';
import { EnvironmentError, UsageError } from '../../util/errors.ts';
import { listSshConfigHosts } from './openssh.ts';
import { resolveSshTarget } from './resolve.ts';
import type { SshTarget } from './target.ts';

const folder = mkdtempSync(join(tmpdir(), 'holdfast-ssh-config-'));
mkdirSync(join(folder, 'more'));
afterAll(() => rmSync(folder, { recursive: true }));
afterEach(() => {
  vi.unstubAllEnvs();
});

const { homedir: home, username: me } = userInfo();
const GLOBAL = ['/etc/ssh/ssh_known_hosts', '/etc/ssh/ssh_known_hosts2'];

function configOf(text: string): string {
  const path = join(folder, 'config');
  writeFileSync(path, text);
  return path;
}

function resolved(text: string, settings: SshSettings = {}, name = 'cp-a'): SshTarget {
  return resolveSshTarget(name, '10.0.0.1', { ...settings, config: configOf(text) });
}

describe('SSH settings of a host', () => {
  test('default to those of OpenSSH', () => {
    vi.stubEnv('SSH_AUTH_SOCK', '/run/agent');
    const target = resolved('');
    expect(target).toMatchObject({ name: 'cp-a', host: '10.0.0.1', port: 22, user: me, agent: '/run/agent' });
    expect(target.identityFiles).toContain(join(home, '.ssh/id_ed25519'));
    const files = [join(home, '.ssh/known_hosts'), join(home, '.ssh/known_hosts2'), ...GLOBAL];
    expect(target.hostKeys).toEqual({ files, unchecked: false });
  });

  test('are read from the output of vagrant ssh-config', () => {
    const key = '/home/me/.vagrant/machines/cp-a/libvirt/private key';
    const config = `Host cp-a
  HostName 192.168.121.7
  User vagrant
  Port 2222
  UserKnownHostsFile /dev/null
  StrictHostKeyChecking no
  PasswordAuthentication no
  IdentityFile "${key}"
  IdentitiesOnly yes
  LogLevel FATAL
`;
    expect(resolved(config)).toMatchObject({
      host: '192.168.121.7',
      port: 2222,
      user: 'vagrant',
      identityFiles: [key],
      identitiesOnly: true,
      hostKeys: { files: ['/dev/null', ...GLOBAL], unchecked: true },
    });
  });

  test('are read from included files and from "Match exec"', () => {
    writeFileSync(join(folder, 'more/a.conf'), 'Host cp-*\n  User included\n');
    const config = `Include ${folder}/more/*.conf\nMatch exec "test %h = 10.0.0.1"\n  Port 2222\n`;
    expect(resolved(config)).toMatchObject({ user: 'included', port: 2222 });
  });

  test('can name several keys, with "~", tokens and variables', () => {
    vi.stubEnv('KEYS', '/keys');
    const config =
      'IdentityFile ~/.ssh/%r@%h\nIdentityFile %d/one\nIdentityFile ${KEYS}/two\nIdentityFile three\nUser x';
    expect(resolved(config).identityFiles).toEqual([
      `${home}/.ssh/x@10.0.0.1`,
      `${home}/one`,
      '/keys/two',
      join(folder, 'three'),
    ]);
  });

  test.each([
    ['none', undefined],
    ['SSH_AUTH_SOCK', '/run/agent'],
    ['$WORK_AGENT', '/run/work'],
    ['~/agent', `${home}/agent`],
  ])('can name the agent: %s', (configured, socket) => {
    vi.stubEnv('SSH_AUTH_SOCK', '/run/agent');
    vi.stubEnv('WORK_AGENT', '/run/work');
    expect(resolved(`IdentityAgent ${configured}`).agent).toBe(socket);
  });

  test('can name several files of known hosts', () => {
    const config = `UserKnownHostsFile ~/.ssh/known_%h "/tmp/a b"
GlobalKnownHostsFile /etc/one /etc/two
HostKeyAlias cluster
StrictHostKeyChecking accept-new
HashKnownHosts yes
`;
    const own = `${home}/.ssh/known_10.0.0.1`;
    expect(resolved(config).hostKeys).toEqual({
      files: [own, '/tmp/a b', '/etc/one', '/etc/two'],
      alias: 'cluster',
      unchecked: false,
      newKeys: { file: own, hashed: true },
    });
  });

  test('are taken from the topology before the ssh_config', () => {
    const config = 'Host *\n  User other\n  Port 1\n  IdentityFile ~/.ssh/other\n  ProxyJump bastion\n';
    const settings = {
      user: 'admin',
      port: 2200,
      identityFile: '~/.ssh/lab',
      proxyCommand: 'nc %h %p',
      sudo: true,
      knownHosts: join(folder, 'known hosts'),
      passwordFrom: 'P',
    };
    const target = resolved(config, settings);
    expect(target).toMatchObject({
      user: 'admin',
      port: 2200,
      identityFiles: [join(home, '.ssh/lab')],
      proxyCommand: 'nc %h %p',
      sudo: true,
      passwordFrom: 'P',
      hostKeys: { files: [join(folder, 'known hosts'), ...GLOBAL] },
    });
    expect(target.jump).toBeUndefined();
  });

  test('support several jump hosts, each with its own entry', () => {
    const config =
      'Host inner\n  HostName 10.0.0.9\n  User gate\nHost cp-*\n  ProxyJump me@outer:2222,inner\n';
    expect(resolved(config)).toMatchObject({
      host: '10.0.0.1',
      jump: {
        name: 'inner',
        host: '10.0.0.9',
        user: 'gate',
        jump: { host: 'outer', port: 2222, user: 'me' },
      },
    });
    expect(resolved('', { jump: 'me@10.0.0.8:23' }).jump).toMatchObject({
      host: '10.0.0.8',
      port: 23,
      user: 'me',
    });
  });

  test('must not contain a loop of jump hosts', () => {
    const config = 'Host one\n  ProxyJump two\nHost two\n  ProxyJump one\n';
    expect(() => resolved(config, {}, 'one')).toThrow('form a loop');
  });

  test("are rejected with OpenSSH's own words", () => {
    const rejected = (): unknown => resolved('User x\nIdentityFiel ~/.ssh/lab\n');
    expect(rejected).toThrow(UsageError);
    expect(rejected).toThrow(
      `cp-a: OpenSSH rejects the SSH settings:\n${folder}/config: line 2: Bad configuration option`,
    );
    expect(() => resolveSshTarget('cp-a', '10.0.0.1', { config: join(folder, 'none') })).toThrow(
      'No such file',
    );
  });

  test('need the OpenSSH client', () => {
    vi.stubEnv('PATH', folder);
    expect(() => resolved('')).toThrow(EnvironmentError);
    expect(() => resolved('')).toThrow('ssh not found');
  });
});

test('the hosts of an ssh_config include those of its included files, but no patterns', () => {
  writeFileSync(join(folder, 'more/a.conf'), 'Host cp-c # third\n  User x\nHost *.example !cp-d\n');
  const config = configOf(
    `Host cp-a cp-b\n  User x\nhost="cp-b"\nMatch all\n  Include ${folder}/more/*.conf\n`,
  );
  expect(listSshConfigHosts(config)).toEqual(['cp-a', 'cp-b', 'cp-c']);
});
