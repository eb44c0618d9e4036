// A container with a real sshd, reached through a proxy command instead of a network.
import { execFileSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import Docker from 'dockerode';
import { DockerExecHost } from '../../../harness/hosts/docker/docker-exec.ts';
import type { SshTarget } from '../../../harness/hosts/ssh/target.ts';
import { runLabels } from '../../../harness/lab/providers/containers/labels.ts';
import { startLabContainer } from '../../../harness/lab/providers/containers/lab-container.ts';
import { waitFor } from '../../../harness/util/wait.ts';
import { testImages } from './test-images.ts';

const SSHD = `set -e
mkdir -p /run/sshd /root/.ssh
test -s /etc/ssh/ssh_host_ed25519_key || ssh-keygen -q -N "" -t ed25519 -f /etc/ssh/ssh_host_ed25519_key
exec /usr/sbin/sshd -D -e -o PermitRootLogin=yes $SSHD_OPTIONS`;

const ADD_USER = `set -e
useradd --create-home --shell /bin/bash "$1"
if [ -n "$2" ]; then echo "$1:$2" | chpasswd; fi
if [ -n "$3" ]; then echo "$1 $3" > "/etc/sudoers.d/$1"; chmod 440 "/etc/sudoers.d/$1"; fi
install -d -o "$1" -m 700 "/home/$1/.ssh"
install -o "$1" -m 600 /root/.ssh/authorized_keys "/home/$1/.ssh/authorized_keys"`;

export interface SshdContainer {
  readonly container: Docker.Container;
  /** The same host through docker exec. Its /small is a disk of 256 KiB. */
  readonly inside: DockerExecHost;
  /** Logs in as root with an accepted key. The host key is known. */
  readonly target: SshTarget;
  /** The same without the proxy command. */
  readonly direct: SshTarget;
  readonly folder: string;
  /** Creates a user with the same key. @returns the target for that user */
  addUser(
    name: string,
    rights?: { readonly password?: string; readonly sudoers?: string },
  ): Promise<SshTarget>;
  /** Starts another sshd. @param options of sshd, such as "-o PasswordAuthentication=yes" */
  listen(port: number, options: string): Promise<void>;
  dispose(): Promise<void>;
}

/** @param settings of sshd, such as "-o MaxSessions=2" */
export async function startSshd(settings = ''): Promise<SshdContainer> {
  const docker = new Docker();
  const runId = `test-${randomUUID().slice(0, 8)}`;
  const name = `holdfast-${runId}`;
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-ssh-'));
  const options = {
    name,
    Image: (await testImages()).host,
    Entrypoint: ['sh', '-c', SSHD],
    Cmd: [],
    Env: [`SSHD_OPTIONS=${settings}`],
    Labels: runLabels(runId),
    HostConfig: { Tmpfs: { '/run': '', '/small': 'size=256k' }, NetworkMode: 'none', Init: true },
  };
  const inside = new DockerExecHost({ docker, name, address: '127.0.0.1', container: name });
  const listening = (port: number): Promise<unknown> =>
    waitFor(`sshd listening on ${port}`, { timeoutMs: 10_000 }, async () => ({
      done: await inside.run(['sh', '-c', `socat - TCP:127.0.0.1:${port},connect-timeout=1 < /dev/null`]),
    }));
  await startLabContainer(options, () => listening(22));
  const container = docker.getContainer(name);
  const direct = await makeKeys(inside, folder);
  const target = { ...direct, proxyCommand: `docker exec -i ${name} socat - TCP:127.0.0.1:%p` };
  return {
    container,
    inside,
    target,
    direct,
    folder,
    addUser: async (user, { password = '', sudoers = '' } = {}) => {
      await inside.run(['sh', '-c', ADD_USER, 'sh', user, password, sudoers]);
      return { ...target, user };
    },
    listen: async (port, more) => {
      await inside.run(['sh', '-c', `/usr/sbin/sshd -p ${port} ${more}`]);
      await listening(port);
    },
    dispose: async () => {
      await container.remove({ force: true, v: true });
      rmSync(folder, { recursive: true });
    },
  };
}

/**
 * Writes a key, and its public part to a file beside it. OpenSSH cannot read one in a hundred of those that ssh2 generates.
 * @returns the public part
 */
export function writeKey(path: string): string {
  execFileSync('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', path]);
  return readFileSync(`${path}.pub`, 'utf8');
}

/** The user's key, which the host accepts, and the host's key in known_hosts. */
async function makeKeys(inside: DockerExecHost, folder: string): Promise<SshTarget> {
  const identity = join(folder, 'key');
  await inside.upload('/root/.ssh/authorized_keys', writeKey(identity), { mode: 0o600 });
  const hostKey = await waitFor('key of the host', { timeoutMs: 10_000 }, async () => ({
    done: (await inside.download('/etc/ssh/ssh_host_ed25519_key.pub')).toString(),
  }));
  const known = join(folder, 'known_hosts');
  writeFileSync(known, `sshd-host ${hostKey}`);
  return {
    name: 'one',
    host: 'sshd-host',
    port: 22,
    user: 'root',
    identityFiles: [identity],
    sudo: false,
    hostKeys: { files: [known], alias: 'sshd-host', unchecked: false },
  };
}
