// The docker-exec host against a real container.
import { randomBytes, randomUUID } from 'node:crypto';
import type { Duplex } from 'node:stream';
import Docker from 'dockerode';
import { afterEach, describe, expect, test } from 'vitest';
import { DockerExecHost } from '../../../harness/hosts/docker/docker-exec.ts';
import { runLabels } from '../../../harness/lab/providers/containers/labels.ts';
import { waitFor } from '../../../harness/util/wait.ts';
import { hostContract, type HostUnderTest } from './host-contract.ts';
import { testImages } from './test-images.ts';

const docker = new Docker();

interface ContainerHost extends HostUnderTest {
  readonly host: DockerExecHost;
  readonly container: Docker.Container;
}

async function startContainer(): Promise<ContainerHost> {
  const { observer } = await testImages();
  const runId = `test-${randomUUID().slice(0, 8)}`;
  const container = await docker.createContainer({
    name: `holdfast-${runId}`,
    Image: observer,
    Entrypoint: ['sleep', '600'],
    Labels: runLabels(runId),
    HostConfig: { Tmpfs: { '/run': '' }, NetworkMode: 'none', Init: true },
  });
  await container.start();
  return {
    container,
    host: new DockerExecHost({ docker, name: 'one', address: '127.0.0.1', container: `holdfast-${runId}` }),
    dispose: async () => {
      await container.remove({ force: true, v: true });
    },
  };
}

describe('the contract for hosts, through docker exec', () => {
  hostContract(startContainer);
});

describe('a container as a host', () => {
  const started: ContainerHost[] = [];
  afterEach(async () => {
    await Promise.all(started.splice(0).map((one) => one.dispose()));
  });
  const start = async (): Promise<ContainerHost> => {
    const one = await startContainer();
    started.push(one);
    return one;
  };
  const sleepers = async (host: DockerExecHost): Promise<string> =>
    (await host.run(['sh', '-c', 'grep -lsx -e "sleep" /proc/[0-9]*/comm | wc -l'])).stdout.trim();

  test('a command that times out is killed with its children', async () => {
    const { host } = await start();
    const before = await sleepers(host);
    await expect(host.run(['sh', '-c', 'sleep 500 & sleep 501'], { timeoutMs: 500 })).rejects.toThrow(
      '500 ms',
    );
    expect(await sleepers(host)).toBe(before);
  });

  test('a closed stream leaves no process behind, even one that ignores SIGTERM', async () => {
    const { host } = await start();
    const before = await sleepers(host);
    const stream = await host.stream(['sh', '-c', 'trap "" TERM; while :; do sleep 1; done']);
    await stream.close();
    await waitFor('no sleeper', { timeoutMs: 3000 }, async () => {
      const now = await sleepers(host);
      return now === before ? { done: true } : { missing: `${now} sleepers` };
    });
  });

  test('a power cut ends streams and rejects commands, both with that reason', async () => {
    const { host, container } = await start();
    const stream = await host.stream(['sh', '-c', 'echo up; sleep 500']);
    const lines = stream.lines[Symbol.asyncIterator]();
    await lines.next();
    await container.kill();
    expect(await lines.next()).toMatchObject({ done: true });
    expect(await stream.done).toMatchObject({ exitCode: undefined, reason: 'host powered off' });
    await expect(host.run(['true'])).rejects.toThrow(
      /one: host powered off after [\d.]+ m?s: docker exec holdfast-test-/,
    );
    await stream.close();
  });

  test('a command does not count as finished after a power cycle', async () => {
    const { host, container } = await start();
    const command = host.run(['sleep', '500']);
    const outcome = expect(command).rejects.toThrow('host powered off');
    await waitFor('second sleeper', { timeoutMs: 5000 }, async () =>
      (await sleepers(host)) === '1' ? { missing: 'not yet' } : { done: true },
    );
    await container.restart({ t: 0 });
    await outcome;
  });

  test('commands share a shell, which keeps their input, output and exit codes apart', async () => {
    const { host } = await start();
    const parentOf = async (): Promise<string> => (await host.run(['sh', '-c', 'echo $PPID'])).stdout;
    const shell = await parentOf();
    const stdin = `it's "$HOME" \\ ü\n}\nexit\n`;
    const failing = ['sh', '-c', 'cd /tmp; cat; printf no >&2; kill -KILL $$'];
    expect(await host.run(failing, { stdin, acceptExitCodes: [137] })).toMatchObject({
      stdout: stdin,
      stderr: 'no',
    });
    expect(await host.run(['sh', '-c', 'cat; pwd'])).toMatchObject({ stdout: '/\n', stderr: '' });
    expect(await parentOf()).toBe(shell);
  });

  test('a process that a command leaves running cannot write into the output of the next one', async () => {
    const { host } = await start();
    await host.run(['sh', '-c', '(until [ -e /run/go ]; do sleep 0.1; done; touch /run/said; echo late) &']);
    const next = 'touch /run/go; until [ -e /run/said ]; do sleep 0.1; done; sleep 0.5; echo own';
    expect((await host.run(['sh', '-c', next])).stdout).toBe('own\n');
  });

  test('a frozen host refuses a command, and does not run it when it thaws', async () => {
    const { host, container } = await start();
    await host.run(['true']);
    await container.pause();
    await expect(host.run(['touch', '/run/late'])).rejects.toThrow('host paused');
    await container.unpause();
    expect((await host.run(['sh', '-c', 'sleep 0.5; ls /run'])).stdout).not.toContain('late');
  });

  test('a deleted host is reported as such', async () => {
    const { host, container } = await start();
    await container.remove({ force: true, v: true });
    await expect(host.run(['true'])).rejects.toThrow('host does not exist');
    started.splice(0);
  });

  test('dial opens a two-way connection that ends with the other side', async () => {
    const { host } = await start();
    const server = await host.stream([
      'socat',
      'TCP-LISTEN:7000,reuseaddr',
      'SYSTEM:read line; echo "got $line"',
    ]);
    const connection = await waitFor('listener', { timeoutMs: 5000 }, async () => ({
      done: await host.dial('127.0.0.1', 7000),
    }));
    connection.write('ping\n');
    expect(Buffer.concat(await connection.toArray()).toString()).toBe('got ping\n');
    await server.close();
  });

  test('connections share one process, do not block each other, and work again after a power cut', async () => {
    const { host, container } = await start();
    const dial = (): Promise<Duplex> => host.dial('127.0.0.1', 7000);
    const listen = async (): Promise<Duplex> => {
      await host.stream(['socat', '-t', '60', 'TCP-LISTEN:7000,reuseaddr,fork,backlog=64', 'EXEC:cat']);
      return waitFor('listener', { timeoutMs: 30_000 }, async () => ({ done: await dial() }));
    };
    const isEchoed = async (connection: Duplex): Promise<boolean> => {
      const sent = randomBytes(300_000);
      return sent.equals(Buffer.concat(await connection.end(sent).toArray()));
    };
    const unread = await listen();
    unread.write(randomBytes(3_000_000));
    const others = await Promise.all(Array.from({ length: 20 }, dial));
    expect((await host.run(['pgrep', '-cx', 'node'])).stdout).toBe('1\n');
    expect(await Promise.all(others.map(isEchoed))).not.toContain(false);

    await container.kill();
    await expect.poll(() => unread.resume().destroyed, { timeout: 30_000 }).toBe(true);
    await expect(dial()).rejects.toThrow('host powered off');
    await container.start();
    expect(await isEchoed(await listen())).toBe(true);
  });

  test('the error of a refused connection has address and port', async () => {
    const { host } = await start();
    await expect(host.dial('127.0.0.1', 7001)).rejects.toThrow(
      'connection to 127.0.0.1:7001 failed: connect ECONNREFUSED',
    );
  });
});
