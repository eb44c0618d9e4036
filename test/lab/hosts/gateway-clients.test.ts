// Real clients, whose sites send them on to other hosts.
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { gzipSync } from 'node:zlib';
import { describe, expect, test } from 'vitest';
import { ensurePackages } from '../../support/debian-packages.ts';
import { GatewayLab } from './gateway-lab.ts';

const lab = await GatewayLab.forTests(83);
const { internet, run, attempt, answer, records, problems } = lab;

describe('dnf', { tags: ['night'] }, () => {
  const MIRRORS = ['https://gone.example.test/os/', 'https://near.example.test/os/'];
  const repository = internet.pathOf('near.example.test/os');
  const SPEC =
    'Name: tool\\nVersion: 1\\nRelease: 1\\nSummary: tool\\nLicense: MIT\\nBuildArch: noarch\\n%%description\\n%%files\\n';
  const metalink = (): string => {
    const index = readFileSync(`${repository}/repodata/repomd.xml`);
    const hash = `<hash type="sha256">${createHash('sha256').update(index).digest('hex')}</hash>`;
    const urls = MIRRORS.map(
      (mirror) => `<url protocol="https" type="https">${mirror}repodata/repomd.xml</url>`,
    );
    const file = `<size>${index.length}</size><verification>${hash}</verification><resources>${urls.join('')}</resources>`;
    return `<metalink version="3.0"><files><file name="repomd.xml">${file}</file></files></metalink>`;
  };

  test.each([
    ['mirrorlist', 'mirrors.rockylinux.org/mirrorlist', () => `# near you\n${MIRRORS.join('\n')}\n`],
    ['mirrorlist', 'mirrors.almalinux.org/mirrorlist/9/baseos', () => MIRRORS.join('\n')],
    ['metalink', 'mirrors.fedoraproject.org/metalink', metalink],
  ])('gets a package through the %s %s, although the first mirror fails', async (key, address, list) => {
    await ensurePackages(['dnf', 'rpm', 'createrepo-c']);
    answer(address, (response) => response.end(list()));
    answer('gone.example.test/os/repodata/repomd.xml', (response) => response.writeHead(503).end());
    await run(`printf '${SPEC}' > tool.spec; rpmbuild --quiet -bb --define '_rpmdir ${repository}' tool.spec; createrepo_c -q ${repository}
mkdir repos; printf '[base]\\nname=base\\n${key}=https://${address}?arch=$basearch\\ngpgcheck=0\\n' > repos/base.repo
dnf -qy --releasever 9 --installroot ~/root --setopt reposdir=$HOME/repos install --downloadonly tool`);
    expect(internet.requests.at(-1)?.url).toBe('https://near.example.test/os/noarch/tool-1-1.noarch.rpm');
    expect(problems()).toEqual([]);
  });
});

test('a mirror list opens only the folders of its mirrors, also if it is compressed', async () => {
  answer('mirrors.rockylinux.org/mirrorlist', (response) =>
    response
      .writeHead(200, { 'content-encoding': 'gzip' })
      .end(gzipSync('https://near.example.test/rocky/$basearch/os\n')),
  );
  internet.publish('near.example.test/rocky/x86_64/os/file', 'package');
  const status = "curl -so /dev/null --path-as-is -w '%{http_code} '";
  const script = `${status} https://near.example.test/rocky/x86_64/os/file; ${status} https://mirrors.rockylinux.org/mirrorlist
for path in rocky/x86_64/os/file other rocky/../other; do ${status} https://near.example.test/$path; done`;
  expect(await run(script)).toBe('403 200 200 403 403 ');
  // A host keeps its mirror list, also on a saved disk.
  await lab.restart();
  expect(await run(`${status} https://near.example.test/rocky/x86_64/os/file`)).toBe('200 ');
});

test('apt asks the mirror to which a redirector has sent it for the rest of the repository', async () => {
  const packages = 'Package: tool\nVersion: 1\nArchitecture: all\nFilename: tool.deb\nSize: 1\n';
  const digest = createHash('sha256').update(packages).digest('hex');
  internet.publish('near.example.test/a:b/Packages', packages);
  internet.publish(
    'near.example.test/a:b/Release',
    `Date: ${new Date(0).toUTCString()}\nSHA256:\n ${digest} ${packages.length} Packages\n`,
  );
  for (const name of ['InRelease', 'Release', 'Release.gpg'])
    answer(`download.opensuse.org/a:b/${name}`, (response) =>
      response.writeHead(302, { location: `https://near.example.test/a%3Ab/${name}` }).end(),
    );
  const flags =
    '-o Dir::Etc::sourcelist=$HOME/sources -o Dir::Etc::sourceparts=- -o Dir::State::lists=$HOME -o Dir::Cache=$HOME -o APT::Sandbox::User=root';
  const script = `echo 'deb [trusted=yes] https://download.opensuse.org/a:b /' > sources; apt-get -qq ${flags} update --error-on=any`;
  await run(script);
  expect(records()).toContainEqual(
    expect.objectContaining({ url: 'https://near.example.test/a%3Ab/Packages', sha256: digest }),
  );
  expect(problems()).toEqual([]);
});

test('Git follows the redirect of an address without .git', async () => {
  const origin = internet.pathOf('gitlab.com/group/role.git');
  answer('gitlab.com/group/role/info/refs', (response) =>
    response.writeHead(301, { location: '/group/role.git/info/refs?service=git-upload-pack' }).end(),
  );
  await run(
    `git init -q ${origin}; git -C ${origin} -c user.name=test -c user.email=test@example.com commit -q --allow-empty -m Start`,
  );
  expect(await run('git clone -q https://gitlab.com/group/role; git -C role log --format=%s')).toBe(
    'Start\n',
  );
});

test("a PPA, gpg's keyserver port and the referrers of an image are reached", async () => {
  const addresses = [
    'https://launchpad.net/api/ppa',
    'https://api.launchpad.net/1.0/ppa',
    'http://keyserver.ubuntu.com:11371/pks/lookup',
  ];
  for (const address of addresses) internet.publish(address.replace(/.*\/\/|:11371/g, ''), 'key ');
  answer('auth.docker.io/token', (response) => response.end('{"token":"anonymous"}'));
  answer('ghcr.io/v2/tool/referrers/sha256:0', (response, { headers }) =>
    headers.authorization === 'Bearer anonymous'
      ? response.end('index')
      : response.writeHead(401, { 'www-authenticate': 'Bearer realm="https://auth.docker.io/token"' }).end(),
  );
  expect(await run(`curl -fsS ${addresses.join(' ')} https://ghcr.io/v2/tool/referrers/sha256:0`)).toBe(
    'key key key index',
  );
  expect((await attempt('curl -fsS http://keyserver.ubuntu.com:8080/pks/lookup')).stderr).toContain('403');
});
