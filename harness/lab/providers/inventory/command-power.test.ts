import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { FakeHost } from '../../../../test/support/hosts/fake-host.ts';
import { CommandPower } from './command-power.ts';

const folder = mkdtempSync(join(tmpdir(), 'command-power-'));
afterAll(() => rmSync(folder, { recursive: true }));

/** The power commands that were run. */
const commandsRun = (): readonly string[] =>
  readFileSync(join(folder, 'commands'), 'utf8').trim().split('\n');

/** A host that is reachable after a number of power-on commands. All but the first command fail. */
function hostUpAfter(commandsNeeded: number): CommandPower {
  const log = join(folder, 'commands');
  const isUp = (): boolean => existsSync(log) && commandsRun().length >= commandsNeeded;
  const host = new FakeHost('db1')
    .when('true', () => ({ exitCode: isUp() ? 0 : 255 }))
    .when('systemctl is-system-running', { exitCode: 1, stdout: 'degraded\n' });
  const commands = {
    off: 'false',
    on: `echo on >> ${log}; test $(wc -l < ${log}) -eq 1`,
  };
  return new CommandPower(host, commands, 50);
}

test('repeats the power-on command for a machine that was still going down', async () => {
  const power = hostUpAfter(3);
  await power.on();
  expect(commandsRun()).toEqual(['on', 'on', 'on']);
});

test('reports a failed power command', async () => {
  const power = new CommandPower(new FakeHost('db1').when('true', { exitCode: 255 }), {
    off: 'false',
    on: 'echo no such BMC >&2; exit 4',
  });
  await expect(power.on()).rejects.toThrow(/^db1: power command failed: .*no such BMC/s);
});
