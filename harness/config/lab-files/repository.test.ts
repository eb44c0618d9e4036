import { execFileSync } from 'node:child_process';
import { chmodSync, existsSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { describeOwners, describeUntested } from '../../domain/topology/owners.ts';
import { loadTopology } from '../read-topology.ts';
import { describeIgnoredPaths } from './commands.ts';
import { filesOfProvision } from './repository.ts';

const HOSTS = `vip: 10.10.50.10
hosts:
  - { name: CP-1, address: 10.10.50.11, roles: [master, etcd] }
  - { name: cp-2, address: 10.10.50.12, roles: [master, etcd] }
`;

const BLANK = 'os: debian:12\nhosts: [{ name: a, address: 10.1.0.11 }, { name: b, address: 10.1.0.12 }]\n';

function repository(files: Readonly<Record<string, string>>) {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-repository-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const write = (name: string, text: string): void => {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), text);
  };
  for (const [name, text] of Object.entries(files)) write(name, text);
  return { folder, write, load: () => loadTopology(join(folder, 'lab.yaml'), 'lab').topology };
}

test('reading a topology runs none of its commands, and selects their hosts', () => {
  const { folder, load } = repository({
    'lab.yaml': `${HOSTS}provision: [touch ran, { hosts: 'cp-2, CP-1', run: a.sh, with: [TOKEN] }]`,
  });
  expect(load().provision?.commands).toEqual([
    { run: 'touch ran', variables: [], paths: [] },
    { run: 'a.sh', hosts: ['cp-2', 'cp-1'], variables: ['TOKEN'], paths: [] },
  ]);
  expect(existsSync(join(folder, 'ran'))).toBe(false);
});

test('a topology with commands does not get the kube-vip of holdfast', () => {
  const hosts = HOSTS.replace('10.10.50.10', '{ address: 10.10.50.10, by: kube-vip }');
  const { vip, kubeVip } = repository({ 'lab.yaml': `${hosts}provision: [a.sh]` }).load();
  expect([vip.address, kubeVip]).toEqual(['10.10.50.10', undefined]);
});

test('the copy has no file that Git ignores, unless a command names it', () => {
  const { folder, load } = repository({
    'lab.yaml': `${HOSTS}provision: [{ run: a.sh, with: [roles/galaxy] }]`,
    '.gitignore': '.vault_pass\nroles/galaxy\n',
    '.vault_pass': 'secret',
    'roles/galaxy/main.yml': '',
    'reports/latest/result.json': '',
  });
  execFileSync('git', ['init', '--quiet', folder]);
  const { provision } = load();
  expect(provision && filesOfProvision(provision).map(({ name }) => name)).toEqual([
    '.gitignore',
    'lab.yaml',
    'roles/galaxy/main.yml',
  ]);
});

test('a file that .gitignore lists stays out without a repository too, and a command that names it gets a warning', () => {
  const { provision } = repository({
    'lab.yaml': `${HOSTS}provision: [ansible-playbook -i inventory/prod/hosts.ini site.yml]`,
    '.gitignore': 'inventory/*\n',
    'inventory/prod/hosts.ini': '',
  }).load();
  expect(provision && filesOfProvision(provision).map(({ name }) => name)).toEqual([
    '.gitignore',
    'lab.yaml',
  ]);
  expect(provision && describeIgnoredPaths(provision)).toEqual([
    expect.stringContaining('add with: [inventory/prod]'),
  ]);
});

test('what a nested repository ignores stays out too', () => {
  const { folder } = repository({
    'sub/.gitignore': 'credentials/',
    'sub/credentials/admin.conf': '',
    'sub/site.yml': '',
  });
  for (const one of [folder, join(folder, 'sub')]) execFileSync('git', ['init', '--quiet', one]);
  expect(filesOfProvision({ folder, commands: [] }).map(({ name }) => name)).toEqual([
    'sub/.gitignore',
    'sub/site.yml',
  ]);
});

test('a link out of the folder brings what Git keeps there, and is refused if it leaves the repository', () => {
  const { folder } = repository({
    'infra/site.yml': '',
    'shared/all.yml': '',
    'shared/a.key': '',
    '.gitignore': '*.key',
  });
  symlinkSync('../shared', join(folder, 'infra/group_vars'));
  const names = () =>
    filesOfProvision({ folder: join(folder, 'infra'), commands: [] }).map(({ name }) => name);
  expect(names).toThrow('found the link group_vars to ../shared, which is outside the repository');
  execFileSync('git', ['init', '--quiet', folder]);
  expect(names()).toEqual(['group_vars/all.yml', 'site.yml']);
});

test('with commands, the roles and the VIP may be left open', () => {
  const { load } = repository({ 'lab.yaml': `${BLANK}provision: [a.sh]` });
  expect(load().provision?.open).toEqual({ vip: true, rolesOf: ['a', 'b'] });
});

test('any edit but a new report or an accepted finding makes another lab', () => {
  const { folder, write, load } = repository({
    'lab.yaml': `${HOSTS}provision: [a.sh]`,
    'roles/a.j2': 'one',
  });
  const before = load().provision?.digest;
  write('reports/1/result.json', '{}');
  write('shards/1/20260101-020000-9f3a/journal.jsonl', '{}');
  symlinkSync('20260101-020000-9f3a', join(folder, 'shards/1/latest'));
  write('holdfast.yaml', 'accept: []');
  expect(load().provision?.digest).toBe(before);
  write('roles/a.j2', 'two');
  const edited = load().provision?.digest;
  chmodSync(join(folder, 'roles/a.j2'), 0o400);
  expect(new Set([before, edited, load().provision?.digest]).size).toBe(3);
});

test.each([
  ['', /lab\.yaml is empty/],
  [`${HOSTS}provision: []`, /lab\.yaml:5.*at least one command/],
  [`${HOSTS}provision: [{ hosts: master, run: a }]`, /provision\[0\]\.hosts.*did you mean masters/],
  [
    `${HOSTS}provision: [{ run: a, with: [missing.key] }]`,
    /provision\[0\]\.with.*found no file missing\.key/,
  ],
  [BLANK, /os.*provision/],
  [`${BLANK}provision: [a]\nsupply: [cluster]`, /supply.*cluster/],
  [`${BLANK}provision: [{ hosts: masters, run: a }]`, /provision\[0\]\.hosts.*roles/],
  [`${BLANK}provision: [a]\ndownloads: ['https://a.test/']`, /downloads\[0\].*without scheme/],
  [
    `${BLANK.replace('10.1.0.12', '192.168.0.12')}provision: [a]`,
    /another subnet.*give its hosts addresses of one/,
  ],
  [`${HOSTS}provision: [a]\nimage: Missing.Dockerfile`, /image.*does not exist/],
  [`${HOSTS}provision: [a]\nfiles: { all: root }`, /found files beside provision/],
  [
    `${HOSTS}files: { all: root }\nsupply: []`,
    /your files have no keepalived\.conf or kube-vip on cp-1, cp-2/,
  ],
])('bad input: %j', (text, message) => {
  const { load } = repository({ 'lab.yaml': text, 'root/etc/motd': '' });
  expect(load).toThrow(
    expect.objectContaining({ exitCode: 3, message: expect.stringMatching(message) as string }),
  );
});

test("with files, holdfast's defaults stay, and are named", () => {
  const { load } = repository({ 'lab.yaml': `${HOSTS}files: { all: root }`, 'root/etc/motd': '' });
  expect(describeOwners(load())).toBe("keepalived: holdfast's; kubeadm: holdfast's; pod network: holdfast's");
});

test('one line names all that holdfast supplies', () => {
  const { load } = repository({ 'lab.yaml': `${HOSTS}files: { all: root }`, 'root/etc/motd': '' });
  expect(describeUntested(load())).toBe(
    'Not tested: your installation of Kubernetes, keepalived and pod network (holdfast supplied its own).',
  );
});
