import { expect, test } from 'vitest';
import { downloadFor, type DownloadRules, secretsAmong } from './requests.ts';

const RULES: DownloadRules = {
  listed: ['mirror.test', '*.corp.test'],
  redirects: new Set(['https://cdn.test/file']),
  secrets: ['open/sesame'],
};
const ask = (url: string, method = 'GET', headers = {}) =>
  downloadFor({ method, url: new URL(url), headers }, RULES);

test.each([
  'https://dl.k8s.io/release/stable.txt',
  'http://ftp.de.debian.org/debian/dists/bookworm/InRelease',
  'https://mirror.test:8443/tool',
  'https://a.b.corp.test/tool',
  'https://cdn.test/file',
])('%s is relayed', (url) => {
  expect(ask(url).url.href).toBe(url);
});

test.each([
  ['https://dl.k8s.io.other.test/', 'dl.k8s.io.other.test'],
  ['https://notdebian.org/', 'notdebian.org'],
  ['https://github.com:8443/', 'github.com'],
  ['https://cdn.test/another-file', 'cdn.test'],
  ['http://10.0.0.1/', '10.0.0.1'],
])('%s is refused, with the site to add', (url, site) => {
  expect(() => ask(url)).toThrow(expect.objectContaining({ site }));
});

test.each([
  ['PUT', '/a/b'],
  ['DELETE', '/a/b'],
  ['POST', '/a/b.git/git-receive-pack'],
])('%s %s is refused also for a listed site', (method, path) => {
  expect(() => ask(`https://mirror.test${path}`, method)).toThrow('a lab only downloads');
});

test('no credential of a request is sent', () => {
  const headers = {
    authorization: 'Bearer a',
    cookie: 'b',
    'private-token': 'c',
    accept: 'application/json',
  };
  expect(ask('https://user:word@github.com/a?ref=main&private_token=d&X-Amz-Date=e', 'GET', headers)).toEqual(
    {
      url: new URL('https://github.com/a?ref=main'),
      headers: { accept: 'application/json' },
    },
  );
  expect(() => ask('https://github.com/a?b=open%2Fsesame')).toThrow('contains a secret');
});

test('a variable is a secret by its name', () => {
  const env = { VAULT_PASS: 'open/sesame', RELEASE: 'v1.34.3+k0s.0', API_TOKEN: 'none' };
  expect(secretsAmong(Object.keys(env), env)).toEqual(['open/sesame']);
});
