// Runs the scripts of the fault on a folder with certificates like those of kubeadm.
import { execFileSync } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { TOPOLOGY } from '../../../test/fixtures/runs/good-run-plan.ts';
import { expiredCerts } from './expired-certs.ts';

const folder = mkdtempSync(join(tmpdir(), 'holdfast-certificates-'));
afterAll(() => rmSync(folder, { recursive: true }));

/** No program is restarted. */
function sh(script: string): void {
  const local = script.replaceAll(/\/(?=etc\/kubernetes|var\/lib\/holdfast)/g, `${folder}/`);
  execFileSync('sh', ['-euc', `pgrep() { false; }\n${local}`], { stdio: ['ignore', 'pipe', 'pipe'] });
}

/** Like kubeadm, with keys of the type that labs use. */
function makeCertificates(): void {
  const signed = (name: string, ca: string, extension: string): string =>
    `openssl req -new -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -keyout ${name}.key -subj "/O=system:masters/CN=${name}" |
  openssl x509 -req -CA ${ca}.crt -CAkey ${ca}.key -set_serial 5 -days 365 -extfile extensions -extensions ${extension} -out ${name}.crt`;
  mkdirSync(join(folder, 'etc/kubernetes/pki'), { recursive: true });
  sh(`cd /etc/kubernetes/pki
printf '[server]\\nsubjectAltName=IP:10.10.102.21\\n[client]\\nextendedKeyUsage=clientAuth\\n' > extensions
for ca in ca front-proxy-ca; do
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 3650 -subj /CN=$ca -keyout $ca.key -out $ca.crt
done
${signed('apiserver', 'ca', 'server')}
${signed('apiserver-kubelet-client', 'ca', 'client')}
${signed('front-proxy-client', 'front-proxy-ca', 'client')}`);
  const pem = (file: string): string =>
    readFileSync(join(folder, 'etc/kubernetes/pki', file)).toString('base64');
  const user = `    client-certificate-data: ${pem('apiserver-kubelet-client.crt')}\n    client-key-data: ${pem('apiserver-kubelet-client.key')}\n`;
  for (const name of ['controller-manager', 'scheduler'])
    writeFileSync(join(folder, `etc/kubernetes/${name}.conf`), `users:\n- user:\n${user}`);
}

const apiserver = (): X509Certificate =>
  new X509Certificate(readFileSync(join(folder, 'etc/kubernetes/pki/apiserver.crt')));
const scheduler = (): string => readFileSync(join(folder, 'etc/kubernetes/scheduler.conf'), 'utf8');
function certificateOfScheduler(): X509Certificate {
  const [, data = ''] = /client-certificate-data: (.*)/.exec(scheduler()) ?? [];
  return new X509Certificate(Buffer.from(data, 'base64'));
}

test('certificates expire, and only those that were not renewed come back', () => {
  makeCertificates();
  const was = apiserver();
  const plan = { topology: TOPOLOGY, targets: ['cp-1'], params: {}, id: 'fault-1' };
  const { inject = '', undo = '' } = expiredCerts.scripts?.(plan)[0] ?? {};

  sh(inject);
  const authority = new X509Certificate(readFileSync(join(folder, 'etc/kubernetes/pki/ca.crt')));
  for (const expired of [apiserver(), certificateOfScheduler()]) {
    expect(Date.parse(expired.validTo)).toBeLessThan(Date.now());
    expect(expired.verify(authority.publicKey)).toBe(true);
  }
  const { subject, subjectAltName } = apiserver();
  expect([subject, subjectAltName]).toEqual([was.subject, was.subjectAltName]);

  writeFileSync(join(folder, 'etc/kubernetes/scheduler.conf'), 'renewed');
  sh(undo);
  sh(undo);
  expect(apiserver().fingerprint256).toBe(was.fingerprint256);
  expect(scheduler()).toBe('renewed');
});
