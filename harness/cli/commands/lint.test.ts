import { spawn } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Command } from 'commander';
import { afterEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { lint } from '../../advise/lint-files.ts';
import type { LintReport } from '../../advise/lint-report.ts';
import { UsageError } from '../../util/errors.ts';
import { renderLint } from '../views/lint.ts';
import { defineCommand } from './lint.ts';

const CONF = (priority: number): string => `vrrp_script check {
  script "curl -fsk -m 1 https://127.0.0.1:6443/healthz"
  weight -20
}
vrrp_instance VI_1 {
  virtual_router_id 51
  priority ${priority}
  garp_master_refresh 10
  track_script { check }
  interface eth0
  virtual_ipaddress { 10.0.0.10 }
}
`;

const CFG = `listen apiserver
  bind :8443
  option httpchk GET /readyz
  server cp-1 10.0.0.11:6443 check check-ssl verify none
  server cp-2 10.0.0.12:6443 check check-ssl verify none
  server cp-3 10.0.0.13:6443 check check-ssl verify none
`;

function folderWith(files: Readonly<Record<string, string>>): string {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-lint-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(join(folder, name, '..'), { recursive: true });
    writeFileSync(join(folder, name), text);
  }
  return folder;
}

describe('lint', () => {
  test('finds the weaknesses of the reference design, and fewer with a third etcd member', () => {
    const [seed, three] = lint(['reference', 'three-etcd']);
    expect(seed?.findings.map(({ id }) => id)).toEqual([
      'etcd-tolerates-nothing',
      'etcd-on-nodes',
      'vip-mask',
    ]);
    expect(three?.findings.map(({ id }) => id)).toEqual(['etcd-on-nodes', 'vip-mask']);
  });

  test('compares the files of several hosts with each other', () => {
    const folder = folderWith({ 'm1/keepalived.conf': CONF(100), 'm2/keepalived.conf': CONF(100) });
    const paths = ['m1', 'm2'].map((host) => join(folder, host, 'keepalived.conf'));
    const [report] = lint(paths);
    expect(report?.findings).toMatchObject([
      { id: 'equal-priorities', where: `${paths[0]}:5, ${paths[1]}:5`, severity: 'note' },
    ]);
    const [alone] = lint([paths[0] ?? '']);
    expect(alone?.findings).toEqual([]);
  });

  test('shows consequence and remedy, the most severe findings first', () => {
    const folder = folderWith({ 'bad.conf': CONF(100).replace('-fsk', '-sk').replace('-m 1 ', '') });
    const text = renderLint(lint([join(folder, 'bad.conf'), 'reference']));
    expect(text.indexOf('Weaknesses')).toBeLessThan(text.indexOf('Mistakes'));
    expect(text).toContain('check-ignores-errors');
    expect(text).toContain('    → add -f. If the apiservers answer 401');
    expect(renderLint(lint([join(folderWith({ 'good.conf': CONF(100) }), 'good.conf')]))).toMatch(
      /good.conf: no findings\nChecked: .*vrrp_instance VI_1\n/,
    );
  });

  test('refuses missing and unreadable files', () => {
    expect(() => lint(['/nowhere/keepalived.conf'])).toThrow(UsageError);
    expect(() => lint(['nowhere'])).toThrow(UsageError);
    expect(() => lint([join(folderWith({ 'a.conf': 'vrrp_instance {' }), 'a.conf')])).toThrow(/a\.conf:1: /);
  });
});

describe('holdfast lint', () => {
  afterEach(() => {
    vi.restoreAllMocks();
    process.exitCode = undefined;
  });

  const run = async (
    ...args: readonly string[]
  ): Promise<{ readonly code: unknown; readonly reports: unknown }> => {
    const written = vi.spyOn(process.stdout, 'write').mockReturnValue(true);
    const program = new Command();
    defineCommand(program.command('lint'));
    await program.parseAsync(['node', 'holdfast', 'lint', ...args, '--json']);
    return { code: process.exitCode, reports: JSON.parse(String(written.mock.calls[0]?.[0])) };
  };

  test.each([
    ['good.conf', CONF(100), undefined, []],
    ['note.conf', CONF(100).replace('-m 1 ', ''), undefined, ['check-may-hang']],
    ['bad.conf', CONF(100).replace('-fsk', '-sk'), 1, ['check-ignores-errors']],
    ['haproxy.conf', CFG, undefined, ['balancer-keeps-sessions']],
    ['haproxy.cfg', CFG.replace('/readyz', '/api'), 1, ['balancer-check-refused', 'balancer-keeps-sessions']],
    ['etc-haproxy', CFG.replace(' check ', ' '), 1, ['balancer-without-check']],
    [
      'windows.cfg',
      CFG.trimEnd().replaceAll('\n', '\r\n'),
      undefined,
      ['balancer-keeps-sessions', 'balancer-file-unfinished'],
    ],
    ['marked.cfg', `\uFEFF${CFG}`, 1, ['balancer-does-not-start', 'balancer-keeps-sessions']],
    ['tabs.cfg', CFG.replaceAll('  ', '\t'), undefined, ['balancer-keeps-sessions']],
  ])('recognises %s by its content', async (name, text, code, ids) => {
    const path = join(folderWith({ [name]: text }), name);
    const { code: exitCode, reports } = await run(path);
    expect(exitCode).toBe(code);
    expect(reports).toMatchObject([{ subject: path, findings: ids.map((id) => ({ id })) }]);
  });

  test('checks a topology file together with its design', async () => {
    const path = join(folderWith({ 'cluster.yaml': 'name: my-cluster\n' }), 'cluster.yaml');
    expect(await run(path)).toMatchObject({
      code: 1,
      reports: [{ subject: path, findings: lint(['reference'])[0]?.findings }],
    });
  });

  test('says that an haproxy.cfg for something else was not checked', async () => {
    const path = join(folderWith({ 'haproxy.cfg': 'backend db\n  server a 10.0.0.1:3306\n' }), 'haproxy.cfg');
    expect(await run(path)).toMatchObject({
      code: 2,
      reports: [{ subject: path, findings: [], unrelated: [path] }],
    });
    expect(renderLint(lint([path]))).toContain(`no backend in ${path} serves the Kubernetes API`);
  });

  test('judges the known files of a mix, counts the others of a folder, and lists named ones', async () => {
    const folder = folderWith({ 'keepalived.conf': CONF(100), 'notes.txt': 'Nothing.\n', 'logo.png': '\0' });
    const [conf = '', notes = ''] = ['keepalived.conf', 'notes.txt'].map((name) => join(folder, name));
    expect(await run(folder)).toMatchObject({
      code: undefined,
      reports: [{ subject: conf, ignoredFiles: 2 }],
    });
    vi.restoreAllMocks();
    expect(await run(conf, notes)).toMatchObject({
      code: 2,
      reports: [{ subject: conf, unrelated: [notes] }],
    });
  });

  test('a relevant file that cannot be read prevents a pass', async () => {
    const folder = folderWith({ 'keepalived.conf': CONF(100), 'k0sctl.yaml': '' });
    expect(await run(folder)).toMatchObject({ code: 2 });
  });

  test.each([
    ['alone', {}],
    ['beside an unrelated file', { 'README.txt': 'A lab.' }],
    ['beside a file without findings', { 'keepalived.conf': CONF(100) }],
  ])('a folder with an unbuilt lab %s does not pass', async (_, others) => {
    const hosts = '[{ name: cp-1, address: 10.0.0.11, roles: [master, etcd] }]';
    const lab = `vip: 10.0.0.10\nhosts: ${hosts}\nprovision: [ansible-playbook site.yml]\n`;
    expect(await run(folderWith({ 'lab.yaml': lab, ...others }))).toMatchObject({ code: 2 });
  });

  describe('with accepted findings', () => {
    const lintWith = (...entries: readonly string[]): ReturnType<typeof run> => {
      const accept = `accept:\n${entries.map((one) => `  - { ${one} }\n`).join('')}`;
      const bad = CONF(100).replace('-fsk', '-sk');
      const folder = folderWith({
        'holdfast.yaml': `notify: [{ url: '\${NOT_SET}' }]\n${accept}`,
        'a/keepalived.conf': bad,
        'b/keepalived.conf': bad.replace('100', '90'),
      });
      return run(join(folder, 'a'), join(folder, 'b'), '--settings', join(folder, 'holdfast.yaml'));
    };

    test('they stay visible, and leave the exit code alone', async () => {
      const { code, reports } = await lintWith(
        "id: check-ignores-errors, where: '*/keepalived.conf', reason: until March",
      );
      expect(code).toBeUndefined();
      expect(reports).toMatchObject([
        { findings: [{ id: 'check-ignores-errors', accepted: 'until March' }] },
      ]);
      expect(renderLint(reports as LintReport[])).toMatch(
        /\nAccepted\n {2}check-ignores-errors [^]*accepted: until March/,
      );
    });

    test('the same finding at another place still fails, and an entry without a finding is reported', async () => {
      const { code, reports } = await lintWith(
        "id: check-ignores-errors, where: '*/a/keepalived.conf', reason: until March",
        'id: no-check, where: elsewhere, reason: gone',
      );
      expect(code).toBe(1);
      expect(reports).toMatchObject([
        {
          findings: [
            { where: expect.stringMatching(/b.keepalived.conf:1$/) as unknown },
            { accepted: 'until March' },
          ],
          unmatchedAcceptances: [{ id: 'no-check' }],
        },
      ]);
      expect(renderLint(reports as LintReport[])).toContain('Accepted, but not found: no-check (elsewhere)');
    });

    test.each([
      ['id: no-chek, where: a, reason: b', /holdfast.yaml:3:\d+: .*did you mean no-check/],
      ['id: no-check, where: a', /holdfast.yaml:3:\d+: .*reason/],
    ])('{ %s } is refused', async (entry, message) => {
      await expect(lintWith(entry)).rejects.toThrow(message);
    });
  });

  test('recognises a keepalived.conf that only includes others', () => {
    const folder = folderWith({ 'keepalived.conf': 'include instances.d/*.conf\n' });
    expect(() => lint([join(folder, 'keepalived.conf')])).not.toThrow();
  });

  test.each([
    ['empty.conf', '', /is empty/],
    ['comments.cfg', '# haproxy\n\n', /is empty/],
    ['empty.yaml', '---\n', /neither a topology nor/],
    ['kubeconfig', 'contexts: []\n', /is a kubeconfig/],
    ['binary.conf', 'global\0\u0001\n', /not a text file/],
    ['folder.d/notes.txt', 'Nothing.\n', /found no file that holdfast knows/],
    ['unclosed.yaml', 'hosts: [\n', /invalid YAML/],
  ])('refuses %s with exit code 3', (name, text, message) => {
    const path = join(folderWith({ [name]: text }), name.split('/')[0] ?? '');
    expect(() => lint([path])).toThrow(message);
    expect(() => lint([path])).toThrow(expect.objectContaining({ exitCode: 3 }));
  });
});

test('the process ends with the right exit code for every kind of file', { timeout: 120_000 }, async () => {
  const kinds: readonly (readonly [name: string, text: string, code: number])[] = [
    ['keepalived.conf', CONF(100), 0],
    ['weak/keepalived.conf', CONF(100).replace('-fsk', '-sk'), 1],
    ['haproxy.conf', CFG, 0],
    ['haproxy.cfg', CFG.replace(' check ', ' '), 1],
    ['topology.yaml', 'name: my-cluster\n', 1],
    ['kubeadm.yaml', 'apiVersion: kubeadm.k8s.io/v1beta4\nkind: ClusterConfiguration\n', 0],
    ['nginx.conf', 'worker_processes auto;\nevents {\n}\n', 2],
    ['empty.cfg', '', 3],
    ['binary.cfg', 'global\0', 3],
    ['resolv.conf', 'nameserver 10.0.0.1\n', 3],
  ];
  const folder = folderWith(Object.fromEntries(kinds.map(([name, content]) => [name, content])));
  const paths = [...kinds.map(([name]) => join(folder, name)), folder, join(folder, 'missing.cfg')];
  const ended = await Promise.all(paths.map(exitCodeOf));
  expect(ended).toEqual([...kinds.map(([, , code]) => code), 1, 3]);
});

function exitCodeOf(path: string): Promise<number | null> {
  const program = fileURLToPath(new URL('../../../bin/holdfast.mjs', import.meta.url));
  return new Promise((resolve) => {
    spawn(process.execPath, [program, 'lint', path], { stdio: 'ignore' }).once('close', resolve);
  });
}

describe('lint of k0s', () => {
  const k0s = (spec: string): string =>
    `apiVersion: k0s.k0sproject.io/v1beta1\nkind: ClusterConfig\nspec: ${spec}\n`;
  const withVip = (instance: string): string =>
    k0s(`{ api: { externalAddress: 10.0.0.10 }, network: { controlPlaneLoadBalancing: { enabled: true,
      keepalived: { vrrpInstances: [{ virtualIPs: [10.0.0.10/24], ${instance} }] } } } }`);
  const findingsOf = (...texts: readonly string[]): ReturnType<typeof lint>[number]['findings'] => {
    const files = Object.fromEntries(texts.map((text, index) => [`${index}/k0s.yaml`, text]));
    const folder = folderWith(files);
    return lint(Object.keys(files).map((name) => join(folder, name))).flatMap(({ findings }) => findings);
  };
  const k0sctl = (role: string): string =>
    `apiVersion: k0sctl.k0sproject.io/v1beta1\nspec: { hosts: [{ role: controller+worker }, { role: ${role} }, { role: ${role} }] }\n`;
  const OWN_BALANCERS = 'network: { nodeLocalLoadBalancing: { enabled: true } }';

  test.each([
    [k0s(''), ['k0s-workers-use-one-controller']],
    [k0s(`{ ${OWN_BALANCERS} }`), []],
    [k0s(`{ ${OWN_BALANCERS}, api: { externalAddress: lb.example } }`), ['k0s-two-ways-to-the-api']],
    [k0s(`{ ${OWN_BALANCERS}, storage: { type: kine } }`), ['k0s-sqlite']],
    [k0s(`{ ${OWN_BALANCERS}, storage: { type: kine, kine: { dataSource: 'postgres://db' } } }`), []],
    [k0sctl('controller'), ['k0s-workers-use-one-controller']],
    [k0sctl('worker'), ['etcd-tolerates-nothing']],
    [`${k0sctl('controller')}---\n${k0s(`{ ${OWN_BALANCERS} }`)}`, []],
    [withVip('authPass: one'), ['k0s-proxy-keeps-lost-apiserver']],
    [
      `kind: Other\n---\napiVersion: k0sctl.k0sproject.io/v1beta1\nspec: { k0s: { config: { spec: { ${OWN_BALANCERS}, storage: { type: kine } } } } }`,
      ['k0s-sqlite'],
    ],
  ])('%s: %j', (text, ids) => {
    expect(findingsOf(text).map(({ id }) => id)).toEqual(ids);
  });

  test('compares the files of all controllers, and names the keys of k0s', () => {
    const [first, ...others] = findingsOf(withVip('authPass: one'), withVip('authPass: two'));
    expect(first).toMatchObject({ id: 'passwords-differ', remedy: 'set the same authPass on every host' });
    expect(others.map(({ id }) => id)).toEqual(['k0s-proxy-keeps-lost-apiserver']);
  });

  test('names the line of an invalid value', () => {
    expect(() => findingsOf(`a: b\n---\n${k0s('{ api: 5 }')}`)).toThrow(
      /k0s\.yaml:5:\d+: spec\.api: found 5, expected a mapping/,
    );
  });
});
