// The real commands, with default settings, ignore no limit and destroy nothing of the user's.
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import { parse } from 'yaml';
import { preview } from '../../../harness/library.ts';
import { storedText } from '../journals/stored.ts';

const CHECKOUT = join(import.meta.dirname, '../../..');
const SLOW_RUN = '../cases/haproxy-checks-every-10s';
const RUN = 'reports/20300101-000000-abcd';
const CONF =
  'vrrp_instance api {\n  interface eth0\n  virtual_router_id 51\n  virtual_ipaddress { 10.0.0.10 }\n}\n';
vi.setConfig({ testTimeout: 90_000 });

const folder = mkdtempSync(join(tmpdir(), 'holdfast-defaults-'));
beforeEach(() => {
  execFileSync('git', ['init', '--quiet', folder]);
  return () => rmSync(folder, { recursive: true });
});

function write(files: Readonly<Record<string, string | Buffer>>): void {
  for (const [name, content] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), content);
  }
}

function holdfast(line: string, below = '.') {
  const { status, stdout, stderr } = spawnSync(
    'node',
    [join(CHECKOUT, 'bin/holdfast.mjs'), ...line.split(' ')],
    {
      cwd: join(folder, below),
      encoding: 'utf8',
    },
  );
  return { status, output: stdout + stderr };
}

test('judge applies the limits of the repository, from any of its folders', () => {
  write({
    [`${RUN}/journal.jsonl`]: storedText(SLOW_RUN),
    'holdfast.yaml': 'limits: { api-access outage: 1s }',
  });
  expect(holdfast('judge .', RUN)).toEqual({
    status: 1,
    output: expect.stringContaining('settings: ../../holdfast.yaml'),
  });
  write({ 'holdfast.yaml': 'limits: { api-access outage: 2m }' });
  expect(holdfast(`judge ${RUN}`).status).toBe(0);
  const { status, output } = holdfast(`judge ${RUN} --settings /dev/null`);
  expect([status, output], 'the default limit applies').toEqual([
    1,
    expect.stringContaining('limits-kept: fail'),
  ]);
});

test('the limits beside a topology apply, also in the library, and a second file is refused', async () => {
  write({ 'infra/lab.yaml': 'name: infra', 'infra/holdfast.yaml': 'limits: { api-access outage: 7s }' });
  const line = 'run power-off-vip-holder --topology infra/lab.yaml --dry-run';
  expect(holdfast(line).output).toMatch(
    /api-access outage 7s[^]*infra\/holdfast\.yaml|infra\/holdfast\.yaml[^]*api-access outage 7s/,
  );
  const { limits } = await preview({
    scenarios: ['power-off-vip-holder'],
    topology: join(folder, 'infra/lab.yaml'),
  });
  expect(limits).toEqual(['api-access outage 7s']);
  write({ 'holdfast.yaml': 'limits: { api-access outage: 1s }' });
  expect(holdfast(line)).toEqual({
    status: 3,
    output: expect.stringContaining('found both infra/holdfast.yaml and holdfast.yaml'),
  });
});

test('trend keeps a page that holdfast did not write, and says so', () => {
  write({ [`${RUN}/journal.jsonl`]: storedText(SLOW_RUN), 'reports/index.html': 'our coverage' });
  holdfast(`report ${RUN}`);
  expect(holdfast('trend').output).toContain('reports/index.html is kept');
  expect(readFileSync(join(folder, 'reports/index.html'), 'utf8')).toBe('our coverage');
});

test('lint --junit replaces only its own report', () => {
  write({ 'keepalived.conf': CONF });
  expect([1, 2].map(() => holdfast('lint keepalived.conf --junit lint.xml').status)).toEqual([1, 1]);
  expect(holdfast('lint keepalived.conf --junit keepalived.conf').status).toBe(3);
});

test('--accept keeps the bytes of the file, also if it cannot write', () => {
  const before = Buffer.from(
    `# Gepr\u00FCft im Mai${' '.repeat(980)}\nlimits: { api outage: 15s }\n`,
    'latin1',
  );
  write({ 'keepalived.conf': CONF, 'holdfast.yaml': before });
  holdfast('lint keepalived.conf');
  const script = 'trap "" XFSZ; ulimit -f 1; exec node "$0" lint keepalived.conf --accept';
  expect(
    spawnSync('bash', ['-c', script, join(CHECKOUT, 'bin/holdfast.mjs')], { cwd: folder }).stderr.toString(),
  ).toContain('holdfast.yaml');
  expect(readFileSync(join(folder, 'holdfast.yaml'))).toEqual(before);
  expect(holdfast('lint keepalived.conf --accept').status).toBe(0);
  expect(readFileSync(join(folder, 'holdfast.yaml')).subarray(0, before.length)).toEqual(before);
});

test('control characters of a file reach no terminal', () => {
  write({ 'a\u001B[2J\u202E.conf': CONF.replace('api', 'a\u001B]0;x\u0007\u009Bb') });
  for (const line of ['lint .', 'lint . --json', 'lint --\u001B[2J'])
    expect(holdfast(line).output).not.toMatch(/[^\P{Cc}\n]|\u202E/u);
});

const { runs } = parse(readFileSync(join(CHECKOUT, 'action.yml'), 'utf8'));
const scriptOfTemplate = (name: string): string => {
  const [job] = Object.values(
    parse(readFileSync(join(CHECKOUT, `templates/${name}.yml`), 'utf8').split('\n---\n')[1] ?? ''),
  );
  return (job as { script: string[] }).script
    .join('\n')
    .replaceAll(/\$\[\[ inputs\.(base|gate|package) \]\]/g, 'false');
};

test.each(
  ['lint', 'watch', 'run'].flatMap((name) => [
    [`the action's step ${name}`, runs.steps.find(({ id }: { id?: string }) => id === name).run],
    [`the component ${name}`, scriptOfTemplate(name)],
  ]),
)('%s passes its arguments as text, and refuses an open quote', (_, script) => {
  write({ 'bin/holdfast.mjs': 'console.log(JSON.stringify(process.argv))' });
  onTestFinished(() => void vi.unstubAllEnvs());
  vi.stubEnv('GITHUB_ACTION_PATH', folder).stubEnv('GITHUB_OUTPUT', '/dev/null');
  const step = (ARGUMENTS: string) =>
    spawnSync(
      'bash',
      ['-eo', 'pipefail', '-c', `sudo() { "$@"; }; npx() { node bin/holdfast.mjs "$@"; }\n${script}`],
      {
        cwd: folder,
        encoding: 'utf8',
        env: { ...process.env, ARGUMENTS },
      },
    );
  expect(step('--limit "api outage 5s" $(id) *').stdout).toContain('"--limit","api outage 5s","$(id)","*"');
  expect(step('--context prod --limit "api outage 5s')).toMatchObject({ status: 3, stdout: '' });
});

test('the commands take the lab.yaml of the project, and give no figure about a design that they have not read', () => {
  const hosts = [1, 2, 3].map(
    (last) => `{ name: cp-${last}, address: 10.1.0.1${last}, roles: [master, etcd] }`,
  );
  write({
    'lab.yaml': `{ vip: 10.1.0.10, hosts: [${hosts.join()}], provision: [install.sh] }`,
    'roles/a': '',
  });
  for (const command of ['lint', 'predict'])
    expect(holdfast(command, 'roles')).toEqual({
      status: 2,
      output: expect.stringContaining('your commands have not run'),
    });
  expect(holdfast('run --dry-run').output).toMatch(/stop-balancer-on-vip-holder[^]*topology: lab.yaml/);
  expect(holdfast('run power-of-vip').output).toMatch(/nearest of \d+: [\w-]+, [\w-]+, [\w-]+\n/);
});
