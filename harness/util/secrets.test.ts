import * as fc from 'fast-check';
import { expect, onTestFinished, test, vi } from 'vitest';
import { createSecretMasker } from './secrets.ts';

const withoutSecrets = createSecretMasker();
const KEY = 'MHcCAQEEIIrYSSNQFaA2Hwf1duRSxKtLYX5CB04fSeQ6tF1aY3yPoAoGCCqGSM49';

test.each([
  ['Authorization: Bearer eyJhbGciOi.eyJzdWIi.c2lnbg', 'Authorization: Bearer ***'],
  ['header "authorization":"Basic YWRtaW46aHVudGVyMg=="', 'header "authorization":"Basic ***"'],
  ['got eyJhbGciOi.eyJzdWIi.c2lnbg from it', 'got *** from it'],
  ['dial postgres://admin:hunter2@db:5432/kine failed', 'dial postgres://admin:***@db:5432/kine failed'],
  ['    auth_pass 4be37dc3b4c90194', '    auth_pass ***'],
  ['curl -u 104711:hunter2 -f localhost', 'curl -u 104711:*** -f localhost'],
  ['curl -u 104711:4711 -f localhost', 'curl -u 104711:*** -f localhost'],
  ['  stats auth admin:Tu\\#lip two', '  stats auth admin:***'],
  ['  user ann insecure-password two words', '  user ann insecure-password ***'],
  ['  auth_pass two words', '  auth_pass ***'],
  ['setenv P hunter2\nstats auth "admin:${P}"', 'setenv P ***\nstats auth "admin:${P}"'],
  ['P="two words"\ncurl -u "ann:$P" -f localhost', 'P="***"\ncurl -u "ann:$P" -f localhost'],
  ['DB_PASSWORD=Tu\\#lip\\ two ./check', 'DB_PASSWORD=*** ./check'],
  ["login --password Tu'lip two'x now", 'login --password *** now'],
  [`PASSWORD='a'"b c" ./check`, 'PASSWORD=*** ./check'],
  ['curl -H "Authorization: Bearer a!b" -u :c cp-1', 'curl -H "Authorization: Bearer ***" -u :*** cp-1'],
  ['http-check send hdr X-Api-Key hunter2', 'http-check send hdr X-Api-Key ***'],
  ['   Password = 4be37dc3', '   Password = ***'],
  ['{"user":"a","password":"hunter2","tries":3}', '{"user":"a","password":"***","tries":3}'],
  ['config="{\\"token\\":\\"hunter2\\"}"', 'config="{\\"token\\":\\"***\\"}"'],
  ['kubeadm join 10.0.0.1:6443 --token abcdef.0123456789abcdef', 'kubeadm join 10.0.0.1:6443 --token ***'],
  ['etcdctl --user root --password hunter2 get', 'etcdctl --user root --password *** get'],
  [`client-key-data: ${KEY}`, 'client-key-data: ***'],
  [
    `-----BEGIN EC PRIVATE KEY-----\n${KEY}\n-----END EC PRIVATE KEY-----`,
    '-----BEGIN EC PRIVATE KEY-----***\n***\n-----END EC PRIVATE KEY-----',
  ],
  ['"-----BEGIN RSA PRIVATE KEY-----\\nMII\\n-----END', '"-----BEGIN RSA PRIVATE KEY-----***-----END'],
])('%s', (text, masked) => {
  expect(withoutSecrets(text)).toBe(masked);
});

test.each([
  'sudo[9]:  admin : PWD=/root ; USER=root ; ENV=K3S_TOKEN=§ ; COMMAND=/usr/bin/sh install.sh',
  'COMMAND=/usr/bin/env ETCDCTL_PASSWORD=§ etcdctl member list',
  'AWS_SECRET_ACCESS_KEY=§ aws ec2 start-instances',
  'PGPASSWORD=§ MYSQL_PWD=§ SSHPASS=§ DB_PASS=§ SECRET=§ LICENSE_KEY=§ ./check',
  'ETCDCTL_USER=root:§ etcdctl get a',
  'kubeadm join --control-plane --certificate-key § --v 5',
  'kubeadm join --certificate-key=§ --discovery-token §',
  'certificateKey: §',
  'k3s agent -t § --etcd-s3-secret-key §',
  'etcdctl --user root:§ get a',
  'etcdctl --user=root:§ get a',
  'ipmitool -I lanplus -H bmc-1 -U admin -P § chassis power off',
  "ipmitool -P '§ §' chassis power off",
  String.raw`sh -c 'ipmitool -P '\''§ §'\'' chassis power off'`,
  'sshpass -p § ssh -p 22 pdu',
  'mysql -uroot -p§ -e status',
  'snmpset -v 2c -c § pdu-1 outlet.3 i 2',
  'curl -fsSku admin:§ https://bmc-1/redfish',
  'curl -u "admin:§" https://bmc-1/redfish',
  'curl -u "admin:§ §" https://bmc-1/redfish',
  "curl -u admin:'§ §' https://bmc-1/redfish",
  'curl admin:§@bmc-1/redfish',
  'curl https://admin:§/§@bmc-1/redfish',
  'Environment=A=b "DB_PASSWORD=§ §" C=d',
  'curl -H "X-Auth-Token: §" -H "X-Api-Key: §" https://bmc-1',
  'helm upgrade --set db.password=§ --client-secret § shop',
  'https://shop.example.com/health?apikey=§&verbose=1&sig=§',
  'mysql://kine:§@§@tcp(db:3306)/kine',
  'password="§ §" user=a',
  'password: "§ §"',
  '{"password":"§","dbPassword": "§"}',
  'container &Container{Env:[]EnvVar{EnvVar{Name:DSN,Value:§ §,ValueFrom:nil,},},} start failed',
  '{"env":[{"name":"DB_PASSWORD","value":"§"}]}',
  '-----BEGIN EC PRIVATE KEY-----***\n***\n¶\n-----END EC PRIVATE KEY-----',
])('the secret is masked, and nothing else: %s', (line) => {
  const masked = line.replaceAll(/§(?:[ @/]§)?|¶/g, '***');
  for (const secret of ['hunter2', 'Zq9+x;y!', '$ecret'])
    expect(withoutSecrets(line.replaceAll('§', secret).replace('¶', 'AwEHoQ=='))).toBe(masked);
});

test.each(['curl -u 4711:§ cp-1', 'stats auth admin:§', 'DB_PASSWORD=§ ./check', 'login --password § now'])(
  'no piece of a password of any characters remains in %j',
  async (line) => {
    const filler = fc.string({ unit: fc.constantFrom(...' "\'\\#!$@:;/&|{}(),=é'.split('')), maxLength: 3 });
    const quoting = fc.constantFrom(
      (text: string) => `'${text.replaceAll("'", `'\\''`)}'`,
      (text: string) => `"${text.replaceAll(/["\\$]/g, '\\$&')}"`,
      (text: string) => text.replaceAll(/\W/g, '\\$&'),
    );
    await fc.assert(
      fc.property(filler, filler, quoting, (middle, end, quote) => {
        const password = quote(`tulip${middle}tulip${end}`);
        expect(withoutSecrets(line.split('§').join(password))).not.toContain('tulip');
      }),
      { numRuns: 100 * Number(process.env.HOLDFAST_TEST_RUNS ?? 1) },
    );
  },
);

test('a token of k3s is masked with its password', () => {
  expect(withoutSecrets(`joining with K10${'0a'.repeat(32)}::server:hunter2 now`)).toBe(
    'joining with *** now',
  );
});

test('the values of secret variables are masked wherever they are', () => {
  onTestFinished(() => void vi.unstubAllEnvs());
  const variables = {
    SHOP_TOKEN: 'first-value',
    LAB: 'second-value',
    SSH_KEY: '/keys/lab',
    SHOP: 'the-shop',
  };
  for (const [name, value] of Object.entries(variables)) vi.stubEnv(name, value);
  expect(createSecretMasker(['LAB'])(Object.values(variables).join(' '))).toBe('*** *** /keys/lab the-shop');
});

test.each([
  'curl -H "Authorization: Bearer $(cat token)" -u admin:$PASSWORD "https://a/?token=${SHOP_TOKEN}"',
  'kube-apiserver --token-auth-file=/etc/tokens.csv --kubelet-client-key=/pki/a.key --secure-port 6443',
  'failed to fetch token: connection refused',
  'key:"/registry/leases/kube-system/kube-scheduler" secret="kube-system/bootstrap"',
  'ipmitool -H bmc-1 -p 623 -f bmc.password chassis power off',
  'docker run -u 1000:1000 -p 80:80 shop',
  'pulled nginx:1.27@sha256:9f86d081 at 12:00 for root@cp-1 from https://example.com:443/a@b',
  'node master.examplecorporate.com is not ready',
  '3 scenarios, pass: 2, fail: 1',
  'Get "https://10.10.102.100:6443/api/v1/nodes?resourceVersion=0": dial tcp: connection refused',
  'StartContainer for "3f2c0e6d1c5f4e0b9a7d8c6b5a4f3e2d1c0b9a8f7e6d5c4b3a2f1e0d9c8b7a6f" returns successfully',
  'cannot mount the token, because secret "kube-system/bootstrap" was not found',
  'event of node 10-10-102-91.master.185eb0a1b2c3d4e5 rejected',
  '10-10-102-91.master Keepalived_vrrp: (VI_1) Entering MASTER STATE',
])('without a secret, a line stays as it is: %s', (text) => {
  expect(withoutSecrets(text)).toBe(text);
});
