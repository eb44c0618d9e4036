// test/lab/hosts/hostile.test.ts adds, counts and removes real rules.
import { describe, expect, test } from 'vitest';
import { workbench } from '../../../test/support/hosts/stubbed-programs.ts';
import {
  faultChainName,
  removeDropRulesScript,
  requireDeviceScript,
  addDropRulesScript,
  MAC_MATCH_SHELL_FUNCTIONS,
} from './network-rules.ts';

const ID = 'isolate-host-0a1b2c3d';
const IN = faultChainName(ID, 'in');
const OUT = faultChainName(ID, 'out');

describe('the chains of a fault', () => {
  test('have valid, unique names', () => {
    const names = [ID, 'soak-of-a-very-long-name-with-many-words-1', 'isolate-host-0a1b2c3e'].flatMap(
      (id) => [faultChainName(id, 'in'), faultChainName(id, 'out')],
    );
    expect(names.every((name) => name.length <= 28)).toBe(true);
    expect(new Set(names).size).toBe(6);
  });

  test('are added atomically, without touching other chains', () => {
    const { folder, program, shell } = workbench();
    program('iptables-restore', `cat >> ${folder}/asked`);
    const { status, asked } = shell(addDropRulesScript(ID, [{ way: 'out', match: '-p 112' }]));
    expect(status).toBe(0);
    expect(asked).toEqual([
      'iptables-restore -w --noflush',
      '*mangle',
      `:${OUT} - [0:0]`,
      `-A ${OUT} -p 112 -j DROP`,
      `-I OUTPUT -j ${OUT}`,
      `-I FORWARD -j ${OUT}`,
      'COMMIT',
    ]);
  });

  test('match a neighbour by its link address, or by its IP address if that is unknown', () => {
    const { folder, program, shell } = workbench();
    program(
      'ip',
      `case $* in *10.10.102.92) echo '10.10.102.92 dev eth0 lladdr 02:42:0a:0a:66:5c STALE' ;; esac`,
    );
    program('iptables-restore', `cat >> ${folder}/asked`);
    const drops = ['10.10.102.92', '10.10.102.93'].map(
      (address) => ({ way: 'in', match: `$(from_link ${address})` }) as const,
    );
    const { asked } = shell(`${MAC_MATCH_SHELL_FUNCTIONS}\n${addDropRulesScript(ID, drops)}`);
    expect(asked).toContain(`-A ${IN} -m mac --mac-source 02:42:0a:0a:66:5c -j DROP`);
    expect(asked).toContain(`-A ${IN} -s 10.10.102.93 -j DROP`);
  });

  test('make the undo fail if they cannot be removed, after it has tried everything', () => {
    const { program, shell } = workbench();
    program('iptables', 'echo "Permission denied"; exit 4');
    const { status, asked } = shell(removeDropRulesScript(ID));
    expect(status).not.toBe(0);
    expect(asked).toEqual(
      expect.arrayContaining(
        [`-D INPUT -j ${IN}`, `-F ${OUT}`].map((words) => `iptables -w -t mangle ${words}`),
      ),
    );
  });
});

test('requireDeviceScript fails if no interface has the address', () => {
  const { program, shell } = workbench();
  program('ip', '');
  expect(shell(requireDeviceScript('10.10.102.91')).status).toBe(1);
});
