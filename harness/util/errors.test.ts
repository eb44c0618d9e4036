import { expect, test } from 'vitest';
import { CommandError, explainError, HoldfastError } from './errors.ts';

test('explains the errors of several hosts with their causes and hints', () => {
  const sudo = new HoldfastError('sudo says no', { hint: 'give it back' });
  const one = new Error('healing on a failed', { cause: sudo });
  const all = new AggregateError([one, new Error('healing on b failed')], '2 failed');
  expect(
    explainError(new HoldfastError('not healed', { cause: all, hint: 'try again' })).split('\n'),
  ).toEqual([
    'not healed',
    '→ try again',
    '  because 2 failed',
    '    - healing on a failed',
    '        because sudo says no',
    '        → give it back',
    '    - healing on b failed',
  ]);
});

test('the output of a command that was cut off is shown without its passwords', () => {
  const failure = { host: 'cp-2', commandLine: 'sh -s', exitCode: undefined, stderr: '', durationMs: 9 };
  const stdout = 'auth_type PASS\nauth_pass 77cp\n';
  expect(new CommandError({ ...failure, reason: 'connection lost', stdout }).message).toBe(
    'cp-2: connection lost after 9 ms: sh -s\nauth_type PASS\nauth_pass ***',
  );
});

test('an error shows only the beginning and the end of a script', () => {
  const commandLine = `ssh cp-2 sh -c 'set -e\n${'  ip link show\n'.repeat(100)}' sh eth0`;
  const failure = { host: 'cp-2', commandLine, exitCode: 1, stdout: '', stderr: 'no device', durationMs: 9 };
  expect(new CommandError(failure).message).toMatch(
    /^cp-2: exit code 1 after 9 ms: ssh cp-2 sh -c 'set -e; ip link.{100,190}' sh eth0\nno device$/,
  );
});
