import { expect, test } from 'vitest';
import { downloadFor, type DownloadRules, secretsAmong } from './requests.ts';

const RULES: DownloadRules = {
  listed: ['mirror.test', '*.corp.test'],
  leads: { allows: ({ href }) => href === 'https://cdn.test/file' },
  secrets: ['open/sesame'],
};
const ask = (address: string, method = 'GET', headers: Readonly<Record<string, string>> = {}) =>
  downloadFor({ method, address, headers: Object.entries(headers) }, RULES);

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

test('no credential in a header is sent, and an address with a secret is refused', () => {
  const headers = {
    Authorization: 'a',
    Cookie: 'b',
    'Private-Token': 'c',
    'X-JFrog-Art-Api': 'd',
    Accept: '*/*',
  };
  expect(ask('https://github.com/a?key=k8s&author=me', 'GET', headers)).toMatchObject({
    target: '/a?key=k8s&author=me',
    headers: [['Accept', '*/*']],
  });
  expect(() => ask('https://github.com/a?b=open%2fsesame')).toThrow('contains a secret');
});

test.each(['https://user:word@github.com/', 'https://github.com#.other.test/', 'ftp://github.com/', '*'])(
  '%s is no address of a download',
  (address) => {
    expect(() => ask(address)).toThrow('its address is invalid');
  },
);

test('a variable is a secret by its name', () => {
  const env = { VAULT_PASS: 'open/sesame', RELEASE: 'v1.34.3+k0s.0', API_TOKEN: 'none' };
  expect(secretsAmong(Object.keys(env), env)).toEqual(['open/sesame']);
});
