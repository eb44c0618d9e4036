import { describe, expect, test } from 'vitest';
import type { VrrpInstance } from '../../domain/vrrp.ts';
import { UsageError } from '../../util/errors.ts';
import { parseKeepalivedConf, readKeepalivedConf } from './keepalived-conf.ts';

const source = { host: 'm1', address: '10.10.102.91', file: 'm1:/etc/keepalived/keepalived.conf' };

/** As in the design document, including its comments. */
const DOCUMENT_CONF = `! Configuration File for keepalived

global_defs {
  # notification_email {
   #  ops@example.com
   #}
   router_id LVS_K8S
   #vrrp_strict
}

vrrp_script check_k8s_master {
    script "curl -k http://127.0.0.1:8080/healthz"
    interval 2
    weight -20
}

vrrp_instance VI_1 {
    state MASTER
    interface eth0
    virtual_router_id 51
    #mcast_src_ip 10.10.102.91
    priority 100
    advert_int 1
    authentication {
        auth_type PASS
        auth_pass 1111
    }
    track_script {
        check_k8s_master
    }
    virtual_ipaddress {
        10.10.102.21/24
    }
}
`;

describe('keepalived.conf', () => {
  test('of the design document is parsed; comments and other blocks are ignored', () => {
    expect(parse(DOCUMENT_CONF)).toEqual([
      {
        host: 'm1',
        address: '10.10.102.91',
        name: 'VI_1',
        state: 'MASTER',
        virtualRouterId: 51,
        priority: 100,
        advertIntervalS: 1,
        preempt: true,
        garpMasterRefreshS: 0,
        trackScripts: [
          {
            name: 'check_k8s_master',
            command: 'curl -k http://127.0.0.1:8080/healthz',
            intervalS: 2,
            timeoutS: 2,
            weight: -20,
            fall: 1,
            rise: 1,
          },
        ],
        virtualAddresses: ['10.10.102.21/24'],
        version: 2,
        interface: 'eth0',
        authentication: 'PASS 1111',
      } satisfies VrrpInstance,
    ]);
  });

  test("without settings has keepalived's defaults", () => {
    const [instance] = parse(`
      vrrp_script chk { script /bin/true }
      vrrp_instance VI_1 { virtual_router_id 7
        track_script { chk } }`);
    expect(instance).toMatchObject({
      state: 'BACKUP',
      priority: 100,
      advertIntervalS: 1,
      preempt: true,
      version: 2,
      virtualAddresses: [],
      trackScripts: [{ command: '/bin/true', intervalS: 1, timeoutS: 1, weight: 0, fall: 1, rise: 1 }],
    });
  });

  test('can override every default', () => {
    const [instance] = parse(`
      global_defs { vrrp_version 3
        vrrp_garp_master_refresh 60 }
      vrrp_script chk
      {
        script "curl '#frag!' {x}"   # a hash within quotes is no comment, a brace no block
        interval 3  ! every three
        timeout 2
        fall 4
        rise 2
      }
      vrrp_instance VI_1 {
        state BACKUP
        virtual_router_id 7
        advert_int 0.5
        nopreempt
        priority 90
        priority 95
        track_script {
          chk weight -30
        }
        virtual_ipaddress {
          10.0.0.1/24 dev eth0 label eth0:1
          10.0.0.2
        }
      }`);
    expect(instance).toMatchObject({
      advertIntervalS: 0.5,
      preempt: false,
      garpMasterRefreshS: 60,
      priority: 95,
      version: 3,
      virtualAddresses: ['10.0.0.1/24', '10.0.0.2'],
      trackScripts: [
        { command: "curl '#frag!' {x}", intervalS: 3, timeoutS: 2, fall: 4, rise: 2, weight: -30 },
      ],
    });
  });

  test('can have any number of instances', () => {
    expect(parse('global_defs { }')).toEqual([]);
    expect(
      parse(`${DOCUMENT_CONF}\n${DOCUMENT_CONF.replace('VI_1', 'VI_2')}`).map(({ name }) => name),
    ).toEqual(['VI_1', 'VI_2']);
  });

  test.each([
    [edit('priority 100', 'priority'), 22, 'expected a value after priority'],
    [edit('virtual_router_id 51', ''), 17, 'expected a virtual_router_id, found none'],
    [edit('virtual_router_id 51', 'virtual_router_id 0'), 17, 'expected a virtual_router_id, found none'],
    [edit('healthz"', 'healthz'), 12, 'expected a closing quote'],
    [edit('priority 100', 'priority ${PRIORITY}'), 22, 'expected a value, found the placeholder ${PRIORITY}'],
    [edit('priority 100', 'priority {{ priority }}'), 22, 'found the placeholder {{ priority }}'],
    [edit('vrrp_script check_k8s_master', 'vrrp_script'), 11, 'expected a value after vrrp_script'],
    [edit('priority 100', '$A=x $A\n$A'), 23, 'one may contain itself'],
    [
      'frontend api\n  bind :6443',
      1,
      'expected a setting of keepalived, such as vrrp_instance, found frontend',
    ],
  ])('with which keepalived does not start is rejected with its line (%#)', (text, line, message) => {
    expect(() => parse(text)).toThrow(UsageError);
    expect(() => parse(text)).toThrow(`m1:/etc/keepalived/keepalived.conf:${line}: `);
    expect(() => parse(text)).toThrow(message);
  });

  test.each<[string, number, string, Partial<VrrpInstance>]>([
    [edit('priority 100', 'priority many'), 22, 'setting-ignored', { priority: 100 }],
    [edit('priority 100', 'priority 90\npriority 300'), 23, 'setting-ignored', { priority: 90 }],
    [edit('advert_int 1', 'advert_int 0'), 23, 'setting-ignored', { advertIntervalS: 1 }],
    [edit('state MASTER', 'state LEADER'), 18, 'setting-ignored', { state: 'BACKUP' }],
    [edit('10.10.102.21/24', '10.10.102.21/24\nfd00::1\nvip'), 34, 'setting-ignored', {}],
    [edit('weight -20', 'weight -20.5'), 14, 'setting-ignored', {}],
    [`${DOCUMENT_CONF}}`, 35, 'stray-brace', {}],
    [DOCUMENT_CONF.trimEnd().slice(0, -1), 17, 'stray-brace', {}],
    [`${DOCUMENT_CONF}${DOCUMENT_CONF}`, 51, 'setting-ignored', {}],
    [`include extra/*.conf\n${DOCUMENT_CONF}`, 1, 'not-read', {}],
  ])('with an error that keepalived ignores has a finding with its line (%#)', (text, line, id, change) => {
    const { instances, findings } = readKeepalivedConf(text, source);
    expect(findings.map((finding) => [finding.id, finding.where])).toContainEqual([
      id,
      `m1:/etc/keepalived/keepalived.conf:${line}`,
    ]);
    expect(instances).toMatchObject([{ name: 'VI_1', virtualAddresses: ['10.10.102.21/24'], ...change }]);
  });
});

function parse(text: string): VrrpInstance[] {
  return parseKeepalivedConf(text, source);
}

function edit(from: string, to: string): string {
  if (!DOCUMENT_CONF.includes(from)) throw new Error(`the design document's file has no ${from}`);
  return DOCUMENT_CONF.replace(from, to);
}
