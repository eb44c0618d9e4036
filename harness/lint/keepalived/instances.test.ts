// Configurations whose right findings follow from the behaviour of keepalived 2.2.7, most of them tried with it.
import { describe, expect, test } from 'vitest';
import {
  type KeepalivedConfFile,
  readKeepalivedConfFiles,
} from '../../config/keepalived/keepalived-files.ts';
import { mergeAndSortFindings } from '../../domain/finding.ts';
import { applyRules } from '../index.ts';

const lintConfFiles = (files: readonly KeepalivedConfFile[]) =>
  applyRules(readKeepalivedConfFiles(files)).findings;

const CHECK = 'vrrp_script chk {\n  script "/opt/check"\n  weight -20\n}\n';
const TRACKED = 'track_script {\n chk\n }';

/** An instance without findings but notes, except for these settings. */
function instance(settings: string, { name = 'VI', vip = '10.0.0.10' } = {}): string {
  return `vrrp_instance ${name} {
    interface eth0
    virtual_router_id 51
    garp_master_refresh 10
    virtual_ipaddress {
      ${vip}
    }
    ${settings}
  }
`;
}

function confs(...texts: readonly string[]): KeepalivedConfFile[] {
  return texts.map((text, index) => {
    const host = `m${index + 1}`;
    return { text, host, address: '0.0.0.0', file: `${host}.conf` };
  });
}

/** "severity id" of each finding. */
function findings(...texts: readonly string[]): string[] {
  return mergeAndSortFindings(lintConfFiles(confs(...texts))).map(({ severity, id }) => `${severity} ${id}`);
}

const good = (settings = ''): string => CHECK + instance(`${TRACKED}\n${settings}`);

describe('a keepalived.conf', () => {
  test.each<[string, string, string[]]>([
    ['without a mistake', good(), []],
    ['with vrrp_strict', `global_defs {\n vrrp_strict\n}\n${good()}`, ['mistake vip-drops-packets']],
    ['with vrrp_strict for others', `global_defs {\n vrrp_strict\n}\n${good('strict_mode off')}`, []],
    ['with vrrp_strict and accept', `global_defs {\n vrrp_strict\n}\n${good('version 3\naccept')}`, []],
    [
      'with vrrp_strict and accept in version 2',
      `global_defs {\n vrrp_strict\n}\n${good('accept')}`,
      ['mistake vip-drops-packets'],
    ],
    ['with no_accept', good('no_accept'), ['mistake vip-drops-packets']],
    ['with a weighted check and priority 255', good('priority 255'), ['mistake owner-ignores-checks']],
    ['with state MASTER and no priority', good('state MASTER'), ['mistake owner-ignores-checks']],
    ['without a check', instance(''), ['weakness no-check']],
    ['with an undefined check', instance(TRACKED), ['mistake check-ignored']],
    ['with a check that is defined too late', instance(TRACKED) + CHECK, ['mistake check-ignored']],
    [
      'with a weighted check in a sync group',
      `vrrp_sync_group G {\n group {\n VI\n }\n}\n${good()}`,
      ['mistake check-ignored'],
    ],
    [
      'with a check of its sync group',
      `${CHECK}vrrp_sync_group G {\n group {\n VI\n }\n ${TRACKED}\n}\n${instance('')}`,
      [],
    ],
    [
      'with a process as check',
      `vrrp_track_process lb {\n process haproxy\n}\n${instance('track_process {\n lb\n }')}`,
      ['note check-proves-little'],
    ],
    [
      'with an unknown option after the check',
      good().replace(' chk\n }', ' chk weight=0\n }'),
      ['mistake check-ignored'],
    ],
    [
      'without a user for its scripts',
      `global_defs {\n enable_script_security\n}\n${good()}`,
      ['weakness no-script-user'],
    ],
    ['with an interface as only check', instance('track_interface {\n eth1\n }'), ['weakness no-check']],
    [
      'whose VIP keepalived balances',
      `${instance('')}virtual_server 10.0.0.10 6443 {\n real_server 10.0.0.11 6443 {\n TCP_CHECK {\n }\n }\n}`,
      ['weakness real-server-checks-port-only'],
    ],
    ['with nopreempt and a check without weight', good('nopreempt').replace('weight -20', ''), []],
    ['with nopreempt and a weighted check', good('nopreempt'), ['weakness nopreempt']],
    ['with preempt_delay', good('preempt_delay 30'), ['weakness preempt-delay']],
    ['with a reversed weight', good().replace('-20', '-20 reverse'), ['note check-reversed']],
    ['with the other family', good().replace('10.0.0.10', 'fd00::10'), []],
    [
      'with one router ID on two interfaces',
      good() + instance(TRACKED, { name: 'B' }).replace('eth0', 'eth1'),
      [],
    ],
    ['with one router ID for IPv4 and IPv6', good() + instance(TRACKED, { name: 'B', vip: 'fd00::10' }), []],
    [
      'with one router ID twice',
      good() + instance(TRACKED, { name: 'B', vip: '10.0.0.11' }),
      ['mistake router-id-twice'],
    ],
    ['that only includes others', 'include /nowhere/*.conf', ['note not-read']],
  ])('%s', (_, text, expected) => {
    expect(findings(text)).toEqual(expected);
  });

  test('is not blamed for settings that may be in a file that is missing', () => {
    const text = `include /nowhere/*.conf\n${instance(TRACKED)}`.replace(
      'virtual_router_id 51',
      'include id',
    );
    expect(findings(text)).toEqual(['note not-read', 'note not-read']);
    expect(findings(text, good('advert_int 2'))).toEqual(['note not-read', 'note not-read']);
    expect(findings(text.replace('interface', 'no_accept\ninterface'))).toContain(
      'mistake vip-drops-packets',
    );
  });

  test('with lines for several hosts is checked for each of them', () => {
    const text = good('@cp1 priority 100\n@cp2 priority 90\n@^cp1 debug 1');
    expect(findings(text)).toEqual([]);
    const [finding] = lintConfFiles(confs(text.replace('-20', '-5')));
    expect(finding).toMatchObject({ id: 'weight-too-small', where: 'm1.conf:1' });
    expect(finding?.what).toBe('cp1 still has priority 95 when chk fails, while the next host has 90');
    const path = { file: 'cp2/keepalived.conf', host: 'cp2/keepalived.conf', address: '0.0.0.0' };
    expect(lintConfFiles([{ ...path, text: text.replace('-20', '-5') }])).toEqual([]);
  });
});

describe('the files of two hosts', () => {
  const [first, second] = ['priority 100', 'priority 90'];
  const authentication = (password: string): string =>
    `authentication {\n auth_type PASS\n auth_pass ${password}\n }`;
  const unicast = (own: number, ...peers: readonly number[]): string =>
    `unicast_src_ip 10.0.0.${own}\nunicast_peer {\n${peers.map((peer) => `10.0.0.${peer}`).join('\n')}\n}`;

  test.each<[string, string, string, string[]]>([
    ['that agree', '', '', []],
    ['with different passwords', authentication('a'), authentication('b'), ['mistake passwords-differ']],
    ['with one password', authentication('a'), '', ['mistake passwords-differ']],
    ['with passwords that version 3 ignores', `version 3\n${authentication('a')}`, 'version 3', []],
    ['with different versions', 'version 3', '', ['mistake versions-differ']],
    ['with different intervals', 'advert_int 2', '', ['mistake advert-intervals-differ']],
    ['with different intervals in version 3', 'version 3\nadvert_int 2', 'version 3', []],
    ['that list each other', unicast(11, 12), unicast(12, 11), []],
    ['of which one lists itself', unicast(11, 12), unicast(12, 12), ['mistake unicast-peer-missing']],
    ['of which one uses multicast', unicast(11, 12), '', ['mistake unicast-and-multicast']],
    ['with state MASTER on both', 'state MASTER', 'state MASTER', ['note several-masters']],
  ])('%s', (_, one, other, expected) => {
    expect(findings(good(`${first}\n${one}`), good(`${second}\n${other}`))).toEqual(expected);
  });

  test.each([
    ['with another prefix length', '10.0.0.10/32', []],
    ['with a route for the network', '10.0.0.10/24', ['note prefixes-differ']],
    ['with another address', '10.0.0.11', ['mistake addresses-differ']],
  ])('%s', (_, vip, expected) => {
    const other = good(second).replace('10.0.0.10', vip);
    expect(findings(good(first), other)).toEqual(expected);
  });

  test('need a weight that is larger than the difference of the priorities', () => {
    const remedies = [-5, -10, -11].map((weight) => {
      const texts = [first, second].map((priority) => good(priority).replace('-20', String(weight)));
      return lintConfFiles(confs(...texts)).map(({ remedy }) => remedy);
    });
    expect(remedies).toEqual([
      [expect.stringContaining('at least 6 larger (-11)')],
      [expect.stringContaining('at least 1 larger (-11)')],
      [],
    ]);
  });

  test('need a priority below 255, not a larger weight', () => {
    expect(findings(good('priority 255'), good(second))).toEqual(['mistake owner-ignores-checks']);
  });
});
