import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { parse, stringify } from 'yaml';
import { type FileKind, Redactor, secretFileKind } from './redact.ts';
import type { RedactedText } from './secrets/inspection.ts';

function redact(kind: FileKind, text: string): RedactedText {
  return new Redactor([{ kind, text }], ['cp-1']).redact({ kind, text });
}

test.each([
  ['keepalived', 'auth_pass "hun ter" ! was hunter1', 'auth_pass vrrp1'],
  [
    'keepalived',
    'authentication { auth_type PASS auth_pass 7 }',
    'authentication { auth_type PASS auth_pass vrrp1 }',
  ],
  ['keepalived', '$WORD=hunter2\nauth_pass $WORD', '$WORD=vrrp1\nauth_pass ${WORD}'],
  ['keepalived', 'auth_pass $ECRET', 'auth_pass vrrp1'],
  [
    'keepalived',
    `script "/usr/bin/curl -u 'ann:a b' localhost"`,
    'script "/usr/bin/curl -u masked1:masked2 localhost"',
  ],
  ['haproxy', '  stats  auth admin:Tu\\#lip # hunter2', '  stats  auth masked1:masked2'],
  ['haproxy', 'setenv P hunter2\nstats auth "admin:${P}"', 'setenv P masked1\nstats auth "masked2:${P}"'],
  ['haproxy', 'user ann password $6$salt$hunter2 groups ops', 'user masked1 password masked2 groups ops'],
  [
    'haproxy',
    'http-check send hdr Authorization "Bearer a b"',
    'http-check send hdr Authorization "Bearer masked1"',
  ],
  [
    'haproxy',
    String.raw`option httpchk GET / HTTP/1.1\r\nHost:\ api\r\nAuthorization:\ Basic\ aHVudGVy`,
    String.raw`option httpchk GET / "HTTP/1.1\r\nHost: api\r\nAuthorization: Basic masked1"`,
  ],
  ['nginx', 'proxy_set_header X-Api-Key "a;b"; # hunter2', 'proxy_set_header X-Api-Key masked1; '],
  ['unit', 'Environment="API_TOKEN=a b" A=1', 'Environment=API_TOKEN=masked1 A=1'],
  ['environment', 'DB_PASSWORD=a b #c\nOPTIONS="-D"', 'DB_PASSWORD=masked1\nOPTIONS="-D"'],
  ['script', 'curl -u \\\n  104711:hunter2 localhost', 'curl -u \\\n  masked1:masked2 localhost'],
  ['script', 'A=hunter2; B=$A\ncurl -su "$B" localhost', 'A=masked1; B=$A\ncurl -su "$B" localhost'],
  ['script', ': "${DB_PASSWORD:-a b}"', ': "${DB_PASSWORD:-masked1}"'],
  ['script', 'curl ann:a/b@c@10.0.0.1/readyz', 'curl masked1:masked2@10.0.0.1/readyz'],
  ['script', 'curl "https://hooks.example.com/T1/hunter2"', 'curl https://masked1'],
  ['script', `sh -c "curl -u 'ann:a b' cp-1"`, `sh -c 'curl -u masked1:masked2 cp-1'`],
  ['script', '/opt/report 9f86d081884c7d659a2feaa0c55ad015', '/opt/report masked1'],
] as const)('%s: the whole secret is replaced in %j', (kind, text, expected) => {
  expect(redact(kind, text)).toMatchObject({ text: expected, unverified: [] });
});

test.each([
  ['keepalived', 'notify_master "/opt/alert.sh tulip"'],
  ['haproxy', 'http-check expect string tulip'],
  ['keepalived', 'smtp_server mail.example.com 587 tulip'],
  ['haproxy', 'bind :443 ssl unlock tulip'],
  ['script', '/opt/notify.sh $tulip'],
  ['nginx', 'return 200 tulip;'],
  ['unit', 'Environment=WORD=tulip'],
  ['environment', 'PIN_OF_DOOR=104711'],
  ['script', 'curl -u ann:two words localhost'],
  ['script', 'report'],
  ['lua', 'core.log(1)'],
  ['list', 'tulip.example'],
  ['yaml', 'args: [tulip]'],
] as const)('%s: %j is listed for review, and not as replaced', (kind, text) => {
  expect(redact(kind, `\n${text}\n`)).toMatchObject({ unverified: [2], replaced: [] });
});

test('a line that mentions a secret loses its unverified arguments, and is still listed', () => {
  expect(redact('haproxy', 'acl ok hdr(x-token) -m str tulip')).toEqual({
    text: 'acl ok hdr(x-token) -m str masked1',
    replaced: [],
    unverified: [1],
    suspicious: [1],
  });
});

test('a variable that an unknown program gets is listed, whatever its value', () => {
  expect(redact('script', 'A=987\nB=3\nreport $A').unverified).toEqual([1, 3]);
});

test('the line numbers are those of the copy', () => {
  expect(redact('script', 'PASSWORD="a\nb"\nreport')).toMatchObject({ replaced: [1], unverified: [2] });
});

test.each([
  ['haproxy', 'backend token\n  server k8s-master-01 a1b2c3d4e5f6a7b8c9d0.elb.example.com:6443 check'],
  ['haproxy', 'ssl-default-bind-ciphers ECDHE-ECDSA-AES128-GCM-SHA256:TLS_CHACHA20_POLY1305_SHA256'],
  [
    'haproxy',
    'http-check send meth GET uri /readyz ver HTTP/1.1 hdr Host localhost\nhttp-check expect status 200',
  ],
  ['nginx', 'upstream apiservers { server a.example.com:6443; }\nproxy_pass apiservers;\nserver_tokens off;'],
  ['keepalived', 'vrrp_script a {\n script "killall -0 haproxy"\n}\ntrack_script {\n a weight 2\n}'],
  ['unit', '[Service]\nEnvironment="CONFIG=/etc/haproxy/haproxy.cfg"\nExecReload=/bin/kill -USR2 $MAINPID'],
  ['script', '#!/bin/sh\ncurl -sfk \\\n  https://api.example.com:6443/readyz?verbose || exit 1\n'],
  ['script', 'TOKEN=$(cat /etc/check/token)\ncurl -H "Authorization: Bearer $TOKEN" "https://$VIP:6443/api"'],
  [
    'script',
    'fail() {\n echo "*** $*" 1>&2\n}\nip addr | grep -q 10.0.0.1 || fail "Error GET https://localhost:6443/"',
  ],
  ['script', 'case $3 in\n MASTER) systemctl restart haproxy ;;\n *) exit 1 ;;\nesac'],
  ['yaml', 'args: [--authorization-mode=Node, --quota-backend-bytes=8589934592, --feature-gates=A=true]'],
] as const)('%s: %j stays as it is, and needs no review', (kind, text) => {
  expect(redact(kind, text)).toEqual({ text, replaced: [], unverified: [], suspicious: [] });
});

test.each(['keepalived', 'haproxy', 'nginx', 'unit', 'environment', 'script'] as const)(
  '%s: a word is removed or listed, however broken the syntax around it is',
  async (kind) => {
    const noise = fc.string({
      unit: fc.constantFrom(...' \n"\'`\\#;&|(){}<>'.split(''), '$(', '${A', 'echo '),
    });
    await fc.assert(
      fc.property(noise, noise, (before, after) => {
        const { text, unverified } = redact(kind, `${before} tulip ${after}`);
        const line = text.split('\n').findIndex((one) => one.includes('tulip')) + 1;
        expect([0, ...unverified]).toContain(line);
      }),
      { numRuns: 500 },
    );
  },
);

test('VRRP passwords stay equal or different as keepalived sees them, and reveal nothing else', () => {
  const placeholders = (...passwords: readonly string[]): unknown => {
    const redactor = new Redactor([]);
    return passwords.map((one) => redactor.redact({ kind: 'keepalived', text: `auth_pass ${one}` }).text);
  };
  expect(placeholders('12345678a', 'other', '12345678b')).toEqual(
    ['vrrp1', 'vrrp2', 'vrrp1'].map((one) => `auth_pass ${one}`),
  );
  expect(placeholders('a', 'b', 'a')).toEqual(placeholders('x', 'y', 'x'));
});

test('a pod loses the secrets in its variables and arguments, and nothing else', () => {
  const pod = (...secrets: readonly unknown[]): object => ({
    automountServiceAccountToken: false,
    tolerations: [{ key: 'master' }],
    image: `kube-vip@sha256:${'9f86d081884c7d65'.repeat(4)}`,
    args: ['manager', '--peerPass', secrets[0], '--bgppeers', `10.0.0.1:65000:${String(secrets[1])}:false`],
    env: [
      { name: 'bgp_peers', value: `10.0.0.1:65000::false,[fd00::1]:65000:${String(secrets[2])}:true` },
      { name: 'KEEPALIVED_PASSWORD', value: secrets[3] },
      { name: 'bgp_peerpass', value: '' },
      { name: 'vip_leaseduration', value: '5' },
    ],
  });
  const { text, unverified } = redact('pod', stringify(pod('one', 't:w,o', 'three', 1111)));
  expect(parse(text)).toEqual(pod('masked1', 'masked2', 'masked3', 'masked4'));
  expect(unverified).toEqual([]);
});

test.each([
  'cat << END\n-----BEGIN EC PRIVATE KEY-----',
  'key: LS0tLS1CRUdJTiBSU0E=',
  'kind: EncryptionConfiguration',
  'clusters: []\nusers: []',
])('a file with %j is a secret as a whole', (text) => {
  expect(secretFileKind(text)).toBeDefined();
});
