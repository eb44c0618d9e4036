// For every finding in the files of HAProxy and keepalived: a file that has it, the words of its remedy, and the file after following them.
import { edited, type Files, HAPROXY, HOST, INSTANCE, KEEPALIVED, SCRIPT, VIP } from './files.ts';

export interface Remedy {
  readonly id: string;
  /** A part of its text. */
  readonly says: string;
  readonly before: Files;
  readonly after: Files;
}

/** Of the client certificate and its key. */
export const CLIENT_PEM = '/run/client.pem';

/** The flaw replaces `right`. The remedy replaces the flaw, by default with `right` again. */
type Row = readonly [id: string, says: string, right: string, flaw: string, mended?: string];

export function inFile(name: string, text: string, rows: readonly Row[], beside: Files = {}): Remedy[] {
  return rows.map(([id, says, right, flaw, mended = right]) => ({
    ...{ id, says },
    before: { [name]: edited(text, right, flaw), ...beside },
    after: { [name]: edited(text, right, mended), ...beside },
  }));
}

const REQUEST = 'option httpchk GET /readyz';
const CHECK = `${REQUEST}\n  default-server check check-ssl verify none`;
const CLOSES = 'on-marked-down shutdown-sessions';
export const RKE2 = { 'config.yaml': 'server: https://192.0.2.11:9345\n' };
const CURL = '-f -sk -m 1 https://127.0.0.1:6443/readyz';

export const OF_CHECK_SCRIPTS = inFile(
  'check.sh',
  `#!/bin/sh\ncurl ${CURL}\n`,
  [
    ['check-cannot-start', 'LF line ends', 'sh\n', 'sh\r\n'],
    ['check-cannot-start', 'without a byte order mark', '#!', '\uFEFF#!'],
  ],
  { 'keepalived.conf': edited(KEEPALIVED, `/usr/bin/curl ${CURL}`, '/etc/keepalived/check.sh') },
);

export const OF_HAPROXY = inFile('haproxy.cfg', HAPROXY, [
  ['balancer-does-not-start', 'without a byte order mark', 'defaults', '\uFEFFdefaults'],
  [
    'balancer-checks-port-only',
    `${REQUEST}, and set check-ssl verify none`,
    CHECK,
    `${REQUEST}\n  http-check expect status 200\n  option ssl-hello-chk\n  default-server check`,
  ],
  [
    'balancer-without-check',
    `${REQUEST}, and check check-ssl verify none ${CLOSES}`,
    `${CHECK} ${CLOSES}`,
    '',
  ],
  ['balancer-check-encrypted-twice', REQUEST, REQUEST, 'option ssl-hello-chk'],
  [
    'balancer-check-without-request',
    `add ${REQUEST}`,
    `listen api\n  bind :8443\n  ${REQUEST}`,
    `  ${REQUEST}\nlisten api\n  bind :8443\n  http-check expect status 200`,
    `  ${REQUEST}\nlisten api\n  bind :8443\n  ${REQUEST}\n  http-check expect status 200`,
  ],
  ['balancer-check-without-tls', 'add check-ssl verify none', 'check-ssl verify none', ''],
  ['balancer-check-refused', REQUEST, '/readyz', '/api'],
  ['balancer-check-refused', 'remove HTTP/1.1', '/readyz', '/readyz HTTP/1.1'],
  ['balancer-does-not-start', 'verify none', 'verify none', ''],
  ['balancer-does-not-start', 'its own name', 'server cp1', 'server cp2'],
  ['balancer-file-unfinished', 'line break', '192.0.2.12:6443\n', '192.0.2.12:6443'],
  ['balancer-does-not-start', 'a listen', 'listen api', 'frontend api'],
  ['balancer-outdated', 'bind :8443', 'api\n  bind :8443', 'api :8443'],
  [
    'balancer-outdated',
    'a comment',
    'defaults',
    'global\n  nbproc 2\ndefaults',
    'global\n  # nbproc 2\ndefaults',
  ],
  ['balancer-one-server', 'add a server line', 'server cp2 192.0.2.12:6443', ''],
  [
    'balancer-notices-late',
    'inter 2s fall 3',
    'verify none',
    'verify none inter 10s',
    'verify none inter 2s fall 3',
  ],
  ['balancer-notices-late', 'timeout check 2s', 'check 2s', 'check 10s'],
  ['balancer-keeps-sessions', CLOSES, CLOSES, ''],
  ['balancer-speaks-http', 'mode tcp', 'mode tcp', 'mode http'],
  ['balancer-sends-proxy-header', 'remove send-proxy', CLOSES, `${CLOSES} send-proxy`],
  ['balancer-cuts-idle', '35s', 'client 1h', 'client 20s', 'client 35s'],
]);

/** For apiservers that answer 401 without credentials. */
export const WITHOUT_ANONYMOUS = [
  ...inFile(
    'haproxy.cfg',
    HAPROXY,
    [
      [
        'balancer-checks-port-only',
        'together with a client certificate (crt',
        CHECK,
        'default-server check',
        `${CHECK} crt ${CLIENT_PEM}`,
      ],
      [
        'balancer-check-refused',
        'together with a client certificate (crt',
        CHECK,
        CHECK,
        `${CHECK} crt ${CLIENT_PEM}`,
      ],
    ],
    RKE2,
  ),
  ...inFile(
    'keepalived.conf',
    KEEPALIVED,
    [
      [
        'check-ignores-errors',
        'add -f, together with a client certificate',
        '-f',
        '',
        `-f --cert ${CLIENT_PEM} --key ${CLIENT_PEM}`,
      ],
      [
        'check-refused',
        'together with a client certificate',
        '-f',
        '-f',
        `-f --cert ${CLIENT_PEM} --key ${CLIENT_PEM}`,
      ],
    ],
    RKE2,
  ),
];

const SECURE = 'global_defs {\n  enable_script_security\n';
const SECOND = edited(INSTANCE, 'vip {', 'second {', VIP, '192.0.2.9');
const unicast = (own: string, peer: string): string =>
  `unicast_src_ip ${own}\n  unicast_peer {\n    ${peer}\n  }\n  advert_int`;
const OTHER = edited(KEEPALIVED, 'priority 100', 'priority 90');

export const OF_KEEPALIVED = [
  ...inFile('keepalived.conf', KEEPALIVED, [
    ['check-ignores-errors', 'add -f', '-f', ''],
    ['check-ignores-errors', 'add -f, and request /readyz', CURL, '-sk -m 1 https://127.0.0.1:6443/'],
    ['check-refused', 'request /readyz', '/readyz', '/'],
    [
      'check-insecure-port',
      'https://127.0.0.1:6443/healthz with -k',
      CURL,
      '-f -m 1 http://127.0.0.1:8080/healthz',
      '-f -k -m 1 https://127.0.0.1:6443/healthz',
    ],
    ['check-reversed', 'remove reverse', '-20', '-20 reverse'],
    [
      'check-proves-little',
      'curl -fsk -m 1 https://127.0.0.1:6443/readyz',
      `curl ${CURL}`,
      'pgrep kube-apiserver',
    ],
    ['check-notices-late', 'set fall 3', 'interval 2', 'interval 2\n  fall 10', 'interval 2\n  fall 3'],
    ['check-asks-other-host', '127.0.0.1', '127.0.0.1', VIP],
    [
      'check-without-shell',
      '/bin/sh -c',
      `/usr/bin/curl ${CURL}`,
      `/usr/bin/curl ${CURL} > /dev/null`,
      `/bin/sh -c '/usr/bin/curl ${CURL} > /dev/null'`,
    ],
    [
      'peers-on-one-line',
      'a line of its own',
      'advert_int',
      unicast(HOST, '192.0.2.13 192.0.2.14'),
      unicast(HOST, '192.0.2.13\n192.0.2.14'),
    ],
    ['check-refused', 'over HTTPS', 'https', 'http'],
    ['no-check', 'checks what serves', `curl ${CURL}`, 'echo hello'],
    ['check-may-hang', 'add -m 1', '-m 1', ''],
    ['check-without-weight', 'set a negative weight', 'weight -20', ''],
    ['check-ignored', 'in front of', KEEPALIVED, `${INSTANCE}${SCRIPT}`],
    ['check-ignored', 'correct its name', 'vrrp_script api', 'vrrp_script apj'],
    ['owner-ignores-checks', 'below 255', 'priority 100', 'priority 255'],
    ['no-check', 'track_script', 'track_script {\n    api\n  }', ''],
    ['no-garp-refresh', 'garp_master_refresh 10', 'garp_master_refresh 10', ''],
    ['vip-drops-packets', 'remove no_accept', 'BACKUP', 'BACKUP\n  no_accept'],
    ['nopreempt', 'remove nopreempt', 'BACKUP', 'BACKUP\n  nopreempt'],
    ['nopreempt-master', 'remove nopreempt', 'BACKUP', 'MASTER\n  nopreempt', 'MASTER'],
    ['preempt-delay', 'remove preempt_delay', 'BACKUP', 'BACKUP\n  preempt_delay 30'],
    ['auth-pass-cut', 'first 8', 'secret', 'much-too-long', 'much-too'],
    ['instance-incomplete', 'add the interface', '  interface eth0\n', ''],
    ['setting-ignored', 'without a byte order mark', 'vrrp_script', '\uFEFFvrrp_script'],
    ['stray-brace', 'remove a brace', INSTANCE, `${INSTANCE}}\n`],
    ['setting-ignored', 'correct', 'advert_int 1', 'advert_int soon'],
    [
      'no-script-user',
      'script_user root',
      SCRIPT,
      `${SECURE}}\n${SCRIPT}`,
      `${SECURE}  script_user root\n}\n${SCRIPT}`,
    ],
    [
      'router-id-twice',
      'its own virtual_router_id',
      INSTANCE,
      `${INSTANCE}${SECOND}`,
      `${INSTANCE}${edited(SECOND, '51', '52')}`,
    ],
  ]),
  ...inFile('keepalived.conf', edited(KEEPALIVED, 'weight -20', ''), [
    ['nopreempt-master', 'state BACKUP', 'BACKUP', 'MASTER\n  nopreempt', 'BACKUP\n  nopreempt'],
  ]),
  ...inFile(
    'keepalived.conf',
    KEEPALIVED,
    [['check-ignores-balancer', 'https://127.0.0.1:8443/readyz', '6443', '6443', '8443']],
    { 'haproxy.cfg': HAPROXY },
  ),
  ...inFile(
    'keepalived.conf',
    KEEPALIVED,
    [
      ['weight-too-small', '(-11)', '-20', '-2', '-11'],
      ['weight-makes-equal', '(-11)', '-20', '-10', '-11'],
      ['equal-priorities', 'different priority', 'priority 100', 'priority 90'],
      ['router-ids-differ', 'same virtual_router_id', '51', '52'],
      ['versions-differ', 'same vrrp_version', SCRIPT, `global_defs {\n  vrrp_version 3\n}\n${SCRIPT}`],
      ['advert-intervals-differ', 'same advert_int', 'advert_int 1', 'advert_int 2'],
      ['passwords-differ', 'same authentication', 'secret', 'other'],
      ['addresses-differ', 'same virtual_ipaddress', VIP, '192.0.2.9'],
      ['prefixes-differ', 'same virtual_ipaddress', '/32', '/24'],
    ],
    { 'other.conf': OTHER },
  ),
  ...inFile('keepalived.conf', KEEPALIVED, [['several-masters', 'BACKUP', 'BACKUP', 'MASTER']], {
    'other.conf': edited(OTHER, 'BACKUP', 'MASTER', '90', '110'),
  }),
  ...inFile(
    'keepalived.conf',
    KEEPALIVED,
    [
      [
        'unicast-and-multicast',
        'unicast_peer on every host',
        'advert_int',
        'advert_int',
        unicast(HOST, '192.0.2.13'),
      ],
      [
        'unicast-peer-missing',
        'of all other hosts',
        'advert_int',
        unicast(HOST, '192.0.2.14'),
        unicast(HOST, '192.0.2.13'),
      ],
    ],
    { 'other.conf': edited(OTHER, 'advert_int', unicast('192.0.2.13', HOST)) },
  ),
];
