import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import type { Host } from '../../hosts/host.ts';
import { streamCommand } from './commands.ts';

// A timeout kills the shell with the same signals as a shutdown does.
test.each([137, 143, undefined])(
  'a command that ends with %s after its timeout has timed out, even if its host has rebooted',
  async (exitCode) => {
    const host = {
      name: 'cp-1',
      stream: () => ({ write: () => undefined, lines: ['holdfast-boot old'], done: sleep(20, { exitCode }) }),
      run: () => ({ stdout: 'holdfast-boot new\nrunning\n' }),
    } as unknown as Host;
    const command = { run: 'restore\nreboot', hosts: ['cp-1'], variables: [], paths: [], timeoutMs: 1 };
    const { signal } = new AbortController();
    const options = { name: 'restore', log: '/dev/null', onLine: () => undefined, signal };
    expect(await streamCommand(command, host, options)).toMatchObject({ end: 'timed out' });
  },
);
