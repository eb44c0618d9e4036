// Runs the contract for hosts on the fake host, so that unit tests can rely on it.
import { describe, expect, test } from 'vitest';
import { CONTRACT_COMMANDS, hostContract } from '../../lab/hosts/host-contract.ts';
import { FakeHost } from './fake-host.ts';

const same = (expected: readonly string[]) => (argv: readonly string[]) =>
  argv.join('\0') === expected.join('\0');

describe('the contract for hosts, on the fake', () => {
  hostContract(() =>
    Promise.resolve({
      host: new FakeHost()
        .when(same(CONTRACT_COMMANDS.bothOutputs), { stdout: 'out\n', stderr: 'err\n' })
        .when(same(CONTRACT_COMMANDS.fails), { exitCode: 3, stdout: 'half\n', stderr: 'broken\n' })
        .when(same(CONTRACT_COMMANDS.echoesStdin), ({ stdin }) => ({ stdout: stdin, hangs: stdin === '' }))
        .when(same(CONTRACT_COMMANDS.hangs), { hangs: true })
        .when(same(CONTRACT_COMMANDS.threeLines), { stdout: 'one\ntwo\nthree' }),
      dispose: () => Promise.resolve(),
    }),
  );
});

describe('the fake host', () => {
  test('fails for an unscripted command', async () => {
    await expect(new FakeHost().run(['reboot'])).rejects.toThrow('no answer for: reboot');
  });

  test('uses the latest matching script and records every command', async () => {
    const host = new FakeHost().when('ip', { stdout: 'old' }).when('ip addr', { stdout: 'new' });
    expect((await host.run(['ip', 'addr', 'show'])).stdout).toBe('new');
    expect((await host.run(['ip', 'route'])).stdout).toBe('old');
    expect(host.commands.map(({ argv }) => argv.join(' '))).toEqual(['ip addr show', 'ip route']);
  });

  test('returns scripted data for dial, or fails', async () => {
    const host = new FakeHost()
      .when('dial 10.10.102.21 6443', { stdout: 'hello' })
      .when('dial 10.10.102.22 6443', { exitCode: 1, stderr: 'Connection refused' });
    const connection = await host.dial('10.10.102.21', 6443);
    expect(await connection.toArray()).toEqual([Buffer.from('hello')]);
    await expect(host.dial('10.10.102.22', 6443)).rejects.toThrow('Connection refused');
  });
});
