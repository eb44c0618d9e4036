import { expect, onTestFinished, test, vi } from 'vitest';
import type { Host } from '../../hosts/host.ts';
import { stateDirectory } from '../../hosts/state-directory.ts';
import { nameOfCommand, quoteOutput, streamCommand } from './commands.ts';
import { outputLogPath } from './output-log.ts';

test.each([
  [1, 'same', 'failed'],
  [1, 'new', 'failed'],
  [124, 'new', 'failed'],
  [143, 'same', 'failed'],
  [143, 'new', 'succeeded'],
  [undefined, 'new', 'succeeded'],
])(
  'a command with reboot that ends with %s on the %s boot has %s',
  { timeout: 20_000 },
  async (exitCode, boot, end) => {
    const host = {
      name: 'cp-1',
      stream: () => ({ write: () => undefined, lines: ['holdfast-boot same', 'words'], done: { exitCode } }),
      run: () => ({ stdout: `holdfast-boot ${boot}\nrunning\n` }),
    } as unknown as Host;
    const options = {
      name: 'x',
      log: '/dev/null',
      onLine: () => undefined,
      signal: new AbortController().signal,
    };
    const command = { run: 'restore\nreboot', hosts: ['cp-1'], variables: [], paths: [] };
    expect(await streamCommand(command, host, options)).toEqual({ end, exitCode, lines: ['words'] });
  },
);

test('in CI, the whole output is in the folder of the run only if the user asks', () => {
  onTestFinished(() => void vi.unstubAllEnvs());
  const path = 'reports/20300101-000000-abcd/hosts/provision.log';
  vi.stubEnv('CI', '')
    .stubEnv('HOLDFAST_PUBLISH_OUTPUT', '')
    .stubEnv('HOLDFAST_STATE_DIR', '/nonexistent/state');
  expect(outputLogPath(path)).toBe(path);
  vi.stubEnv('CI', 'true');
  expect(outputLogPath(path)).toBe(`${stateDirectory()}/output/20300101-000000-abcd-provision.log`);
  vi.stubEnv('HOLDFAST_PUBLISH_OUTPUT', '1');
  expect(outputLogPath(path)).toBe(path);
});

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
