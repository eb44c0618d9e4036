// The SSH host against a real sshd.
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { SshConnections } from '../../../harness/hosts/ssh/connections.ts';
import type { SshHost } from '../../../harness/hosts/ssh/ssh.ts';
import { asError, CommandError } from '../../../harness/util/errors.ts';
import { sleepFor, waitFor, withTimeout } from '../../../harness/util/wait.ts';
import { hostContract } from './host-contract.ts';
import { openedHosts, sshHost } from './ssh-hosts.ts';
import { type SshdContainer, startSshd } from './sshd-container.ts';

describe('the contract for hosts, over SSH', () => {
  hostContract(async () => {
    const sshd = await startSshd();
    const host = sshHost(sshd.target);
    return {
      host,
      dispose: async () => {
        host.close();
        await sshd.dispose();
      },
    };
  });
});

describe('a host over SSH', () => {
  let sshd: SshdContainer;
  const open = openedHosts();
  beforeAll(async () => {
    sshd = await startSshd('-o MaxSessions=3');
  });
  afterAll(() => sshd.dispose());

  /** PIDs of the processes whose command line starts with the text. */
  const running = async (line: string): Promise<readonly string[]> => {
    const { stdout } = await sshd.inside.run(['pgrep', '-f', `^${line}`], { acceptExitCodes: [0, 1] });
    return stdout.split('\n').filter(Boolean);
  };
  const noneRuns = (line: string): Promise<boolean> =>
    waitFor(`no "${line}"`, { timeoutMs: 3000 }, async () => {
      const left = await running(line);
      return left.length === 0 ? { done: true } : { missing: `${left.length} still run` };
    });
  const commandErrorOf = async (work: Promise<unknown>): Promise<CommandError> => {
    const thrown: unknown = await work.then(
      () => undefined,
      (error: unknown) => error,
    );
    if (thrown instanceof CommandError) return thrown;
    throw new Error('expected a CommandError', { cause: thrown });
  };

  test('a command that times out is killed with its children', async () => {
    const host = open(sshd.target);
    const command = host.run(['sh', '-c', 'sleep 501 & sleep 502'], { timeoutMs: 4000 });
    const outcome = expect(command).rejects.toThrow('timed out (timeout 4.0 s)');
    await waitFor('both', { timeoutMs: 3900, intervalMs: 50 }, async () =>
      (await running('sleep 50[12]')).length === 2 ? { done: true } : { missing: 'not yet' },
    );
    await outcome;
    await noneRuns('sleep 50[12]');
  });

  test('a closed stream leaves no process behind, even one that ignores SIGTERM, regardless of how much was read', async () => {
    const host = open(sshd.target);
    const script = 'trap "" TERM; while :; do head -c 100000 /dev/zero | tr "\\0" "\\n"; sleep 0.503; done';
    const stream = await host.stream(['sh', '-c', script]);
    for await (const line of stream.lines) {
      expect(line).toBe('');
      break;
    }
    await stream.close();
    expect(await stream.done).toMatchObject({ reason: 'closed' });
    await noneRuns('sleep 0.503');
    expect((await host.run(['echo', 'well'])).stdout).toBe('well\n');
  });

  test('a command ends even if its output is not read', async () => {
    const stream = await open(sshd.target).stream(['sh', '-c', 'head -c 5000000 /dev/zero; exit 7']);
    expect(await stream.done).toMatchObject({ exitCode: 7 });
  });

  test('short commands always return their exit code, sequentially and in parallel', async () => {
    const host = open(sshd.target);
    const codes = (count: number): number[] => Array.from({ length: count }, (_, index) => index % 200);
    const exit = async (code: number): Promise<number> =>
      (await host.run(['sh', '-c', `exit ${code}`], { acceptExitCodes: [code] })).exitCode;
    for (const code of codes(30)) expect(await exit(code)).toBe(code);
    expect(await Promise.all(codes(60).map(exit))).toEqual(codes(60));
  });

  test('more parallel commands than sessions per connection are possible, without losing a connection', async () => {
    const host = open(sshd.target);
    const several = (): Promise<number[]> =>
      Promise.all(
        Array.from({ length: 20 }, async (_, index) =>
          Number((await host.run(['sh', '-c', `sleep 0.2; echo ${index}`])).stdout),
        ),
      );
    const expected = Array.from({ length: 20 }, (_, index) => index);
    expect(await several()).toEqual(expected);
    const connections = await running('sshd: root@');
    expect(await several()).toEqual(expected);
    expect((await running('sshd: root@')).length).toBeLessThanOrEqual(Math.max(connections.length, 7));
  });

  test('a command ended by a signal has the same exit code as in a shell', async () => {
    const { exitCode } = await open(sshd.target).run(['sh', '-c', 'kill -KILL $$'], {
      acceptExitCodes: [137],
    });
    expect(exitCode).toBe(137);
  });

  test('dial opens a two-way connection that ends with the other side', async () => {
    const host = open(sshd.target);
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
    await expect(host.dial('127.0.0.1', 7001)).rejects.toThrow('connection to 127.0.0.1:7001 failed');
  });

  test('a host can be reached through a jump host', async () => {
    const jump = { ...sshd.target, name: 'bastion' };
    const bastion = new SshConnections(jump);
    const host = open({ ...sshd.direct, host: '127.0.0.1', jump }, bastion);
    expect((await host.run(['echo', 'through'])).stdout).toBe('through\n');
    const { failure } = await commandErrorOf(host.run(['false']));
    expect(failure.commandLine).toBe('ssh -J root@sshd-host root@127.0.0.1 -- false');
    bastion.close();
    const lost = await commandErrorOf(host.run(['sleep', '504'], { timeoutMs: 5000 }));
    expect(lost.message).toMatch(/not started|connection lost|timed out/);
  });

  test('an upload to a full disk fails and keeps the existing file', async () => {
    const host = open(sshd.target);
    await host.upload('/small/file', 'before');
    const { failure, message } = await commandErrorOf(
      host.upload('/small/file', Buffer.alloc(1024 * 1024, 'x')),
    );
    expect(message).toMatch(
      /^one: no space left for the 1048576 bytes of \/small\/file; the file is unchanged/,
    );
    expect(failure).toMatchObject({
      exitCode: 1,
      stderr: expect.stringContaining('No space left on device') as string,
    });
    expect((await sshd.inside.run(['sh', '-c', 'cat /small/file; ls -A /small'])).stdout).toBe(
      'beforefile\n',
    );
  });

  test('an upload that is interrupted leaves no incomplete file', async () => {
    const host = open(sshd.target);
    await host.upload('/run/half', 'before');
    const upload = host.upload('/run/half', Buffer.alloc(64 * 1024 * 1024, 'x'));
    const outcome = expect(upload).rejects.toThrow(/connection lost/);
    await waitFor('first bytes', { timeoutMs: 10_000, intervalMs: 20 }, async () => {
      await sshd.inside.run(['test', '-s', '/run/.half.holdfast']);
      return { done: true };
    });
    host.close();
    await outcome;
    await noneRuns('cat');
    await waitFor('no partial file', { timeoutMs: 3000 }, async () => {
      await sshd.inside.run(['test', '!', '-e', '/run/.half.holdfast']);
      return { done: true };
    });
    expect((await sshd.inside.download('/run/half')).toString()).toBe('before');
  });

  test('a power cycle ends commands and rejects new ones until the host is reachable again', async () => {
    const host = open(sshd.target);
    const stream = await startedStream(host);
    await sshd.container.kill();
    expect(await stream.done).toMatchObject({
      exitCode: undefined,
      reason: expect.stringContaining('connection lost') as string,
    });
    await stream.close();
    await expect(host.run(['true'])).rejects.toThrow(
      /SSH connection failed: ProxyCommand ended with 1: .*is not running/,
    );
    await sshd.container.start();
    const back = await waitFor('host back', { timeoutMs: 15_000 }, async () => ({
      done: await host.run(['echo', 'back']),
    }));
    expect(back.stdout).toBe('back\n');
  });

  test('a lost connection ends its commands and its proxy command at any time', async () => {
    const END_SESSIONS = "pkill -KILL -f '[s]shd: root'; true";
    for (let delayMs = 0; delayMs < 30; delayMs += 2) {
      const host = open(sshd.target);
      await host.run(['true']);
      const command = host.run(['sh', '-c', 'echo up; sleep 0.02; echo on'], { timeoutMs: 5_000 }).then(
        ({ stdout }) => stdout,
        (thrown: unknown) => asError(thrown).message,
      );
      await sleepFor(delayMs);
      await sshd.inside.run(['sh', '-c', END_SESSIONS]);
      expect(await withTimeout('end of the command', 10_000, command)).toMatch(/^up\non\n$|connection lost/);
    }
  });

  test('a frozen host is detected, and a command on it fails', async () => {
    const host = open(sshd.target);
    const stream = await startedStream(host);
    await sshd.container.pause();
    try {
      const startedAt = performance.now();
      await expect(host.run(['true'], { timeoutMs: 30_000 })).rejects.toThrow(
        'connection lost: Keepalive timeout',
      );
      expect(performance.now() - startedAt).toBeLessThan(15_000);
      expect(await stream.done).toMatchObject({ exitCode: undefined });
      await stream.close();
    } finally {
      await sshd.container.unpause();
    }
    expect((await host.run(['echo', 'again'])).stdout).toBe('again\n');
  });

  test('a command on a frozen host times out, and the error says that it may still be running', async () => {
    const host = open(sshd.target);
    await host.run(['true']);
    const command = host.run(['sleep', '505'], { timeoutMs: 8000 });
    await waitFor('command', { timeoutMs: 7500, intervalMs: 50 }, async () =>
      (await running('sleep 505')).length === 1 ? { done: true } : { missing: 'not yet' },
    );
    await sshd.container.pause();
    try {
      await expect(command).rejects.toThrow(
        /timed out \(timeout 8\.0 s\), and the command may still be running/,
      );
    } finally {
      await sshd.container.unpause();
    }
  });
});

async function startedStream(host: SshHost): Promise<Awaited<ReturnType<SshHost['stream']>>> {
  const stream = await host.stream(['sh', '-c', 'echo up; sleep 500']);
  expect(await stream.lines[Symbol.asyncIterator]().next()).toMatchObject({ value: 'up' });
  return stream;
}
