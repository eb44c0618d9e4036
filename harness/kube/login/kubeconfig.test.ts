// Kubeconfigs as kubectl reads them, and the credentials that they lead to. Servers and files belong to the test.
import { once } from 'node:events';
import { chmodSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { afterAll, afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { parse, stringify } from 'yaml';
import { makeCertificate } from '../../../test/support/probes/scripted-servers.ts';
import { UsageError } from '../../util/errors.ts';
import { loadCurrentCredentials } from './credentials.ts';
import { serverOfCurrentContext, readKubeconfig } from './kubeconfig.ts';

const folder = mkdtempSync(join(tmpdir(), 'holdfast-kubeconfig-'));
afterAll(() => rmSync(folder, { recursive: true }));
beforeEach(() => {
  for (const name of ['HTTPS_PROXY', 'https_proxy']) vi.stubEnv(name, undefined);
  vi.stubEnv('HOME', folder);
  vi.stubEnv('KUBECONFIG', join(folder, 'config'));
});
afterEach(() => void vi.unstubAllEnvs());

/** A kubeconfig with one cluster, user and context of the same name. */
function write(file: string, name: string, user: object, more: object = {}): string {
  const path = join(folder, file);
  mkdirSync(join(path, '..'), { recursive: true });
  const cluster = { server: `https://127.0.0.1:1/${name}`, ...more };
  const content = {
    clusters: [{ name, cluster }],
    users: [{ name, user }],
    contexts: [{ name, context: { cluster: name, user: name } }],
    'current-context': name,
  };
  writeFileSync(path, stringify(content));
  return path;
}

describe('several files', () => {
  test('are merged: the first one counts, and missing ones are skipped', async () => {
    const files = [
      join(folder, 'missing'),
      write('a/config', 'one', { token: 'first' }),
      write('b/config', 'one', { token: 'second' }),
      write('c/config', 'two', { token: 'third' }),
    ];
    vi.stubEnv('KUBECONFIG', files.join(':'));
    expect(readKubeconfig({}).currentContext).toBe('one');
    expect((await loadCurrentCredentials({}, false)).headers).toEqual({ Authorization: 'Bearer first' });
    const other = await loadCurrentCredentials({ context: 'two' }, false);
    expect(other.headers).toEqual({ Authorization: 'Bearer third' });
  });

  test('have paths relative to their own folder', async () => {
    const files = [
      write('a/config', 'one', {}),
      write('b/config', 'two', { tokenFile: 'token', token: 'older' }),
    ];
    vi.stubEnv('KUBECONFIG', files.join(':'));
    writeFileSync(join(folder, 'b/token'), 'from a file\n');
    const { headers } = await loadCurrentCredentials({ context: 'two' }, false);
    expect(headers).toEqual({ Authorization: 'Bearer from a file' });
  });
});

test('without a kubeconfig, a pod uses its service account', () => {
  const files = '/var/run/secrets/kubernetes.io/serviceaccount';
  mkdirSync(join(folder, files), { recursive: true });
  for (const name of ['token', 'ca.crt']) writeFileSync(join(folder, files, name), name);
  vi.stubEnv('KUBECONFIG', undefined);
  expect(() => readKubeconfig({}, folder)).toThrow('no kubeconfig found');
  vi.stubEnv('KUBERNETES_SERVICE_HOST', '127.0.0.1');
  vi.stubEnv('KUBERNETES_SERVICE_PORT', '6443');
  const config = readKubeconfig({}, folder);
  expect(serverOfCurrentContext(config)).toMatchObject({
    context: 'in-cluster',
    url: 'https://127.0.0.1:6443',
    caPem: 'ca.crt',
  });
  expect(config.getCurrentUser()).toMatchObject({
    authProvider: { config: { tokenFile: join(folder, files, 'token') } },
  });
});

describe('bad input is one error', () => {
  test.each([
    ['a missing file', () => ({ kubeconfig: '/nowhere/config' }), /no kubeconfig found: \/nowhere\/config/],
    ['an unknown context', () => ({ context: 'prdo' }), /unknown context "prdo"; available: prod/],
  ])('%s', (_, choice, message) => {
    write('config', 'prod', {});
    expect(() => readKubeconfig(choice())).toThrow(message);
    expect(() => readKubeconfig(choice())).toThrow(UsageError);
  });

  test.each([
    [
      '{ current-context: a, contexts: [{ name: a, context: { cluster: a } }], clusters: [{ name: a, cluster: {} }] }',
      /cluster a, which does not exist or is incomplete/,
    ],
    ['contexts: [{ name: a, context: { cluster: b } }]', /no current context/],
    ['{ current-context: a, contexts: [{ name: a, context: { cluster: b } }] }', /refers to cluster b/],
    ['{ clusters: ', /cannot read the kubeconfig .*config/],
  ])('%s', (content, message) => {
    writeFileSync(join(folder, 'config'), content);
    expect(() => readKubeconfig({})).toThrow(message);
  });

  test('a server without TLS', () => {
    write('config', 'prod', {}, { server: 'http://127.0.0.1:1' });
    expect(() => serverOfCurrentContext(readKubeconfig({}))).toThrow(
      /must be an https URL, not http:\/\/127/,
    );
  });
});

test('the server has its path, name, certificates and proxy', () => {
  const more = {
    'tls-server-name': 'kubernetes',
    'proxy-url': 'socks5://127.0.0.1:2',
    'insecure-skip-tls-verify': true,
  };
  const data = Buffer.from('PEM').toString('base64');
  write(
    'config',
    'prod',
    {},
    { ...more, server: 'https://127.0.0.1:1/k8s/', 'certificate-authority-data': data },
  );
  expect(serverOfCurrentContext(readKubeconfig({}))).toEqual({
    context: 'prod',
    url: 'https://127.0.0.1:1/k8s',
    serverName: 'kubernetes',
    caPem: 'PEM',
    isInsecure: true,
    namespace: 'default',
    proxy: 'socks5://127.0.0.1:2',
  });
});

describe('a credential plugin', () => {
  /** @param script sees the environment of the plugin */
  function plugin(script: string, more: object = {}): void {
    writeFileSync(join(folder, 'login'), `#!/bin/sh\n${script}\n`);
    chmodSync(join(folder, 'login'), 0o755);
    const env = [{ name: 'ACCOUNT', value: 'me' }];
    write('config', 'prod', { exec: { command: './login', args: ['token'], env, ...more } });
  }

  test('gets its arguments and the cluster, and returns a token that expires', async () => {
    plugin(
      `echo "$KUBERNETES_EXEC_INFO" > "$(dirname "$0")/info"
echo '{"status": {"token": "'$ACCOUNT-$1'", "expirationTimestamp": "2030-01-01T00:00:00Z"}}'`,
      { apiVersion: 'client.authentication.k8s.io/v1beta1', provideClusterInfo: true },
    );
    const { headers, expiresMs } = await loadCurrentCredentials({}, false);
    expect(headers).toEqual({ Authorization: 'Bearer me-token' });
    expect(expiresMs).toBe(Date.UTC(2030, 0));
    expect(JSON.parse(readFileSync(join(folder, 'info'), 'utf8'))).toMatchObject({
      kind: 'ExecCredential',
      apiVersion: 'client.authentication.k8s.io/v1beta1',
      spec: { interactive: false, cluster: { server: 'https://127.0.0.1:1/prod' } },
    });
  });

  test.each([
    ['exit 3', /plugin .*login failed: exit code 3/],
    ['echo "{}"', /returned no credentials/],
  ])('that does %j is named in the error', async (script, message) => {
    plugin(script);
    await expect(loadCurrentCredentials({}, false)).rejects.toThrow(message);
  });
});

test('a client certificate expires', async () => {
  const { cert, key } = await makeCertificate(folder, 'client');
  write('config', 'prod', { 'client-certificate': 'client.pem', 'client-key': 'client.key' });
  const { expiresMs, ...credentials } = await loadCurrentCredentials({}, false);
  expect(credentials).toEqual({ certPem: cert, keyPem: key, headers: {} });
  expect(expiresMs - Date.now()).toBeLessThan(2 * 24 * 3_600_000);
});

describe('an expired OIDC token', () => {
  const token = (expiresS: number): string =>
    `e30.${Buffer.from(JSON.stringify({ exp: expiresS })).toString('base64url')}.signature`;
  const [old, renewed] = [token(1), token(2_000_000_000)];

  test('is renewed and stored, as kubectl does', async () => {
    const certificate = await makeCertificate(folder, 'issuer');
    const forms: string[] = [];
    const issuer = createServer(certificate, (request, response) => {
      void text(request).then((form) => {
        if (form) forms.push(form);
        const { port } = issuer.address() as AddressInfo;
        const found = { token_endpoint: `https://127.0.0.1:${port}/token` };
        response.end(JSON.stringify(form ? { id_token: renewed, refresh_token: 'next' } : found));
      });
    }).listen(0, '127.0.0.1');
    onTestFinished(() => void issuer.close());
    await once(issuer, 'listening');
    const config = {
      'idp-issuer-url': `https://127.0.0.1:${(issuer.address() as AddressInfo).port}`,
      'idp-certificate-authority-data': Buffer.from(certificate.cert).toString('base64'),
      'client-id': 'kubernetes',
      'id-token': old,
      'refresh-token': 'once',
    };
    const file = write('config', 'prod', { 'auth-provider': { name: 'oidc', config } });
    const { headers, expiresMs } = await loadCurrentCredentials({}, false);
    expect(headers).toEqual({ Authorization: `Bearer ${renewed}` });
    expect(expiresMs).toBe(2_000_000_000_000);
    expect(forms).toEqual(['grant_type=refresh_token&refresh_token=once&client_id=kubernetes']);
    expect(parse(readFileSync(file, 'utf8'))).toMatchObject({
      users: [{ user: { 'auth-provider': { config: { 'id-token': renewed, 'refresh-token': 'next' } } } }],
    });
    await loadCurrentCredentials({}, false);
    expect(forms).toHaveLength(1);
  });

  test('without a refresh token requires a login', async () => {
    write('config', 'prod', { 'auth-provider': { name: 'oidc', config: { 'id-token': old } } });
    await expect(loadCurrentCredentials({}, false)).rejects.toThrow(/login of user prod has expired/);
  });
});
