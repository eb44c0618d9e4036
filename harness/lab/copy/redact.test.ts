import { expect, test } from 'vitest';
import { Redactor, secretFileKind, type TextSyntax } from './redact.ts';

function redact(text: string, syntax: TextSyntax): string {
  const result = new Redactor([text]).redactText(text, syntax);
  return 'text' in result ? result.text : `left out at line ${result.doubtfulLine}`;
}

test.each([
  ['auth_pass hunter2', 'auth_pass vrrp1'],
  ['auth_pass "hun ter" ! was hunter1', 'auth_pass vrrp1'],
  ['authentication { auth_type PASS auth_pass 7 }', 'authentication { auth_type PASS auth_pass vrrp1 }'],
  ['$WORD=hunter2\nauth_pass $WORD', '$WORD=masked1\nauth_pass $WORD'],
  ['  stats  auth admin:hunter2', '  stats  auth admin:masked1'],
  ['setenv P hunter2\nstats auth "admin:${P}"', 'setenv P masked1\nstats auth "admin:${P}"'],
  ['user ann password $6$salt$hunter2 groups ops', 'user ann password masked1 groups ops'],
  [
    'http-check send hdr Authorization "Bearer hunter2"',
    'http-check send hdr Authorization "Bearer masked1"',
  ],
  [
    'option httpchk GET / Authorization:\\ Basic\\ aHVudGVy',
    'option httpchk GET / Authorization:\\ Basic\\ masked1',
  ],
  ['tcp-check send AUTH\\ hunter2\\r\\n', 'tcp-check send AUTH\\ masked1\\r\\n'],
  ['acl ok hdr(x-token) -m str hunter2', '# holdfast left out this line, because it may contain a secret.'],
  ['if ($http_x_token = hunter2) {', 'left out at line 1'],
  ['  # stats auth admin:hunter2', '  #'],
  ['Environment="API_TOKEN=hunter2" A=b', 'Environment="API_TOKEN=masked1" A=b'],
  [
    'script "/usr/bin/curl -u ann:hunter2 http://localhost"',
    'script "/usr/bin/curl -u ann:masked1 http://localhost"',
  ],
])('a configuration loses the secret in %j', (text, expected) => {
  expect(redact(text, 'configuration')).toBe(expected);
});

test.each([
  ['curl -u \\\n  ann:hunter2 localhost', 'curl -u  ann:masked1 localhost'],
  ['P=hunter2\ncurl -u "$U:$P" localhost', 'P=masked1\ncurl -u "$U:$P" localhost'],
  ['C=ann:hunter2\ncurl -su "$C" localhost', 'C=masked1\ncurl -su "$C" localhost'],
  ['T=hunter2\ncurl -H "Authorization: Bearer $T"', 'T=masked1\ncurl -H "Authorization: Bearer $T"'],
  ['corpsecret=hunter2; KEY_2=other', 'corpsecret=masked1; KEY_2=masked2'],
  [': "${DB_PASSWORD:-hunter2}"', ': "${DB_PASSWORD:-masked1}"'],
  ['curl https://ann:hunter2@10.0.0.1/', 'curl https://ann:masked1@10.0.0.1/'],
  ['curl -d up "https://hooks.example.com/T1/hunter2"', 'curl -d up "https://hooks.example.com/masked1"'],
  ['report 9f86d081884c7d659a2feaa0c55ad015', 'report masked1'],
  ['true\necho the password is hunter2', 'left out at line 2'],
  ['TOKEN=$(echo aHVudGVy | base64 -d)', 'left out at line 1'],
  ["smtp.login('ann', 'hunter2')", 'left out at line 1'],
])('a script loses the secret in %j', (text, expected) => {
  expect(redact(text, 'script')).toBe(expected);
});

test.each([
  ['configuration', 'backend token-service\n  server k8s-master-01 10.0.0.1:6443 check # first'],
  ['configuration', 'ssl-default-bind-ciphers ECDHE-ECDSA-AES128-GCM-SHA256:TLS_CHACHA20_POLY1305_SHA256'],
  ['configuration', 'server a a1b2c3d4e5f6a7b8c9d0.elb.example.com:6443'],
  ['configuration', 'option httpchk HEAD /login.php\nhttp-check send meth GET uri /token/health'],
  ['configuration', 'proxy_pass apiservers;\nserver_tokens off;\nauth_type PASS'],
  ['script', '#!/bin/sh\ncurl -sfk \\\n  https://api.example.com:6443/readyz?verbose || exit 1\n'],
  ['script', 'TOKEN=$(cat /etc/check/token)\nTOKEN_FILE=/etc/token; PASS=0'],
  [
    'script',
    'curl -H "Authorization: Bearer $(cat /var/run/token)" "https://$VIP:6443/api"; echo "${#1} passed"',
  ],
] as const)('a %s without secrets stays as it is: %j', (syntax, text) => {
  expect(redact(text, syntax)).toBe(text);
});

test('VRRP passwords stay equal or different as keepalived sees them, and reveal nothing else', () => {
  const placeholders = (...passwords: readonly string[]): unknown => {
    const redactor = new Redactor([]);
    return passwords.map((one) => redactor.redactText(`auth_pass ${one}`, 'configuration'));
  };
  expect(placeholders('12345678a', 'other', '12345678b')).toMatchObject(
    ['vrrp1', 'vrrp2', 'vrrp1'].map((one) => ({ text: `auth_pass ${one}` })),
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
  const redacted = new Redactor([]).redactDocument(pod('one', 'two', 'three', 1111));
  expect(redacted).toEqual(pod('masked1', 'masked2', 'masked3', 'masked4'));
  expect(new Redactor([]).redactDocument({ command: ['sh', '-c', 'login ann hunter2'] })).toBeUndefined();
});

test.each([
  'cat << END\n-----BEGIN EC PRIVATE KEY-----',
  'key: LS0tLS1CRUdJTiBSU0E=',
  'kind: EncryptionConfiguration',
  'clusters: []\nusers: []',
])('a file with %j is a secret as a whole', (text) => {
  expect(secretFileKind(text)).toBeDefined();
});
