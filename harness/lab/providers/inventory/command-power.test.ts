import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { FakeHost } from '../../../../test/support/hosts/fake-host.ts';
import type { PowerOnTestResult } from '../../../hosts/host.ts';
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

describe('the trial of the commands of a host that is on', () => {
  const trialOf = (on: string, off = 'true'): Promise<PowerOnTestResult> =>
    new CommandPower(new FakeHost('db1').when('true', {}), { off, on }).tryOn();
  const failing = (output: string): string => `echo "${output}" >&2; exit 1`;

  test.each([
    ['a typo', 'ipmitoool chassis power on', 'this machine has no program ipmitoool'],
    ['a path that does not exist', './power-on.sh db1', 'no program ./power-on.sh'],
    [
      'a typo that is not reached while the host is on',
      'true || BMC=db1 ipmitoool on',
      'no program ipmitoool',
    ],
    ['a typo in a pipe', 'cd /; ipmitoool on | cat', 'ipmitoool: not found'],
    ['a typo behind another program', 'env ipmitoool on', 'exit code 127'],
    ['a quote that is not closed', "echo 'on", 'power.on of db1 cannot work'],
    ['a file that is not executable', 'cd /; /etc/passwd', 'exit code 126'],
    ['a machine that does not exist', failing("error: failed to get domain 'db2'"), "domain 'db2'"],
    [
      'an error before the last line',
      failing('No such container: db2\nfailed to start'),
      'No such container',
    ],
    ['a wrong password', failing('Error: Unable to establish IPMI v2 / RMCP+ session'), 'RMCP+'],
    ['a wrong subcommand', failing("error: unknown command: 'strat'"), 'strat'],
  ])('finds %s', async (_what, on, reason) => {
    expect((await trialOf(on)).mistake).toContain(reason);
  });

  test('finds a typo in the command for off, and runs neither', async () => {
    const mark = join(folder, 'switched');
    const { mistake } = await trialOf(`touch ${mark}`, `touch ${mark} && ipmitoool off`);
    expect(mistake).toBe('power.off of db1 cannot work: this machine has no program ipmitoool');
    expect(existsSync(mark)).toBe(false);
  });

  test.each([
    'true > /dev/null 2>&1 && echo "on; or off" | grep -q \'a|b\' || true',
    'on() { true; }; on',
    'for bmc in one two; do true; done',
    'true # then ipmitoool',
    failing('error: Domain is already active'),
    failing('curl: (22) The requested URL returned error: 409'),
  ])('accepts %s', async (on) => {
    expect(await trialOf(on)).toEqual({});
  });

  test('accepts a command that fails without a clear reason, and says so', async () => {
    expect(await trialOf('exit 1')).toEqual({ doubt: expect.stringContaining('is not confirmed') as string });
  });

  test('does not switch on a host that a fault has switched off', async () => {
    const mark = join(folder, 'switched-on');
    const host = new FakeHost('db1').when('true', { exitCode: 255 });
    await new CommandPower(host, { off: 'true', on: `touch ${mark}` }).tryOn();
    expect(existsSync(mark)).toBe(false);
  });
});
