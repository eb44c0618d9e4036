import { expect, test } from 'vitest';
import { hasProgram, runLocal } from './local.ts';

test('returns exit code and output, and reports lines as they arrive', async () => {
  const lines: string[] = [];
  const result = await runLocal(['sh', '-c', 'cat; echo "$WORD" >&2; exit 2'], {
    stdin: 'in\n',
    env: { WORD: 'hold fast' },
    acceptExitCodes: [2],
    onLine: (line) => lines.push(line),
  });
  expect(result).toMatchObject({ exitCode: 2, stdout: 'in\n', stderr: 'hold fast\n' });
  expect(lines.sort()).toEqual(['hold fast', 'in']);
});

test('a failed command throws with its command line and output', async () => {
  await expect(runLocal(['sh', '-c', 'echo broken >&2; exit 1'])).rejects.toThrow(
    /this machine: exit code 1 after [\d.]+ m?s: sh -c 'echo broken >&2; exit 1'\nbroken/,
  );
});

test('kills a command after its timeout', async () => {
  await expect(runLocal(['sleep', '60'], { timeoutMs: 100 })).rejects.toThrow('timed out (timeout 100 ms)');
});

test('names a program that is not installed', async () => {
  await expect(runLocal(['no-such-program'])).rejects.toThrow('spawn no-such-program ENOENT');
});

test('detects installed programs', async () => {
  expect(await hasProgram('sh')).toBe(true);
  expect(await hasProgram('no-such-program')).toBe(false);
});
