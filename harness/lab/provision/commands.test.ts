import { expect, test } from 'vitest';
import { nameOfCommand, quoteOutput } from './commands.ts';

test('a command is named without its arguments', () => {
  const run = 'cd infra && TOKEN="two words" A=$(cat file) sudo bash -x install.sh --password word';
  expect(nameOfCommand({ run, variables: [], paths: [] }, 2)).toBe('provision[2] (install.sh)');
});

test('a playbook is quoted at the first failure that stopped a host', () => {
  const lines = [
    'TASK [optional] ***',
    'fatal: [cp-2]: FAILED! => absent',
    '...ignoring',
    'TASK [init] ***',
    'fatal: [cp-1]: FAILED! => the cause',
    'TASK [join] ***',
    'fatal: [cp-2]: FAILED! => no token',
  ];
  expect(quoteOutput(lines).slice(0, 2)).toEqual(['TASK [init]', 'fatal: [cp-1]: FAILED! => the cause']);
});
