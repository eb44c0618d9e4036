// The outputs are those of keepalived 2.2.7, HAProxy 2.6.12 and kubeadm v1.34.3.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import type { FakeAnswer } from '../../../../test/support/hosts/fake-host.ts';
import { type FakeLab, fakeLab } from '../../../../test/support/hosts/fake-lab.ts';
import {
  editedFile,
  HAPROXY_CFG,
  KEEPALIVED_CONF,
  KUBEADM_YAML,
  type RepositoryFiles,
  writeRepository,
} from '../../../../test/support/lab-files.ts';
import { lintTopologyAndFiles } from '../../../advise/lint-files.ts';
import { readableUserFiles } from '../../../config/lab-files/readable.ts';
import { loadTopology } from '../../../config/read-topology.ts';
import type { LintFinding } from '../../../domain/finding.ts';
import { applyRules } from '../../../lint/index.ts';
import { findingsOfUser } from '../../../lint/user-files/findings.ts';
import { reconcileWithKeepalived } from '../../../lint/user-files/keepalived-answers.ts';
import { explainError } from '../../../util/errors.ts';
import { releaseProfile } from '../../images/profiles/index.ts';
import type { ClusterCreationContext } from '../context.ts';
import { checkUserFiles, rejectionError } from './rejections.ts';
import { readRemarks } from './remarks.ts';
import { addMissingRequirements, requirementsOfFiles } from './requirements.ts';
import { startServices } from './units.ts';

const UNIT = 'deploy/common/etc/systemd/system/haproxy.service';
const OWN_UNIT = { [UNIT]: '[Service]\nExecStart=/opt/lb/haproxy\n' };
const MISSING_PROGRAM = { 'ExecStartPre -p': { stdout: '/opt/lb/haproxy: No such file or directory\n' } };
const TYPO = {
  exitCode: 1,
  stdout: `[NOTICE]   (87) : haproxy version is 2.6.12
[ALERT]    (87) : config : parsing [/etc/haproxy/haproxy.cfg:9] : unknown option 'htpchk'\n`,
};
const unknownField = (kind: string, field: string): string =>
  `error unmarshaling configuration schema.GroupVersionKind{Group:"kubeadm.k8s.io", Version:"v1beta3", Kind:"${kind}"}: strict decoding error: unknown field "${field}"\n`;
const KLOG = 'W0104 21:50:58.153410    8335 initconfiguration.go:332] ';

/** @param answers the answer of every host to a command that contains the key */
function labWith(
  answers: Readonly<Record<string, FakeAnswer | (() => FakeAnswer)>>,
  changes: RepositoryFiles = {},
): ClusterCreationContext & { readonly lab: FakeLab } {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-files-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const { topology } = loadTopology(writeRepository(folder, changes), 'lab');
  const lab = fakeLab(topology);
  for (const host of lab.hosts) {
    host.when('', {});
    for (const [text, answer] of Object.entries(answers))
      host.when((argv) => argv.join(' ').includes(text), answer);
  }
  lab.observer.when('', () => ({ stdout: lab.observer.commands.map(({ stdin }) => stdin).join('') }));
  const secrets = { bootstrapToken: 'token', certificateKey: 'key' };
  return { lab, topology, profile: releaseProfile('v1.34.3'), secrets, signal: new AbortController().signal };
}

async function findingsOf({ lab, topology }: ClusterCreationContext): Promise<readonly string[]> {
  const { findings } = applyRules({ buildRemarks: await readRemarks(lab) });
  const located =
    topology.userFiles && findingsOfUser(findings, topology, readableUserFiles(topology.userFiles));
  return [...new Set(located?.map(({ severity, files, what }) => `${severity} ${files?.join()} ${what}`))];
}

test('a line that keepalived skips is a mistake, and other warnings are notes', async () => {
  const context = labWith({
    '--config-test': {
      exitCode: 5,
      stdout: `(Line 4) number '0' outside range\n(Line 4) vrrp_garp_interval '0' is invalid
(/etc/keepalived/keepalived.conf: Line 19) Truncating auth_pass to 8 characters\n`,
    },
    'haproxy -c': {
      stdout: `[WARNING]  (52) : config : parsing [/etc/haproxy/haproxy.cfg:5] : 'option httplog' not usable\nWarnings were found.\n`,
    },
  });
  await checkUserFiles(context);
  expect(await findingsOf(context)).toEqual([
    `note ${HAPROXY_CFG}:5 haproxy warns: 'option httplog' not usable`,
    `mistake ${KEEPALIVED_CONF}:4 keepalived reports: number '0' outside range; vrrp_garp_interval '0' is invalid`,
    expect.stringContaining(`note ${KEEPALIVED_CONF}:19 keepalived warns: Truncating auth_pass`),
  ]);
});

test('a field that kubeadm ignores is a mistake on its line, also in the stricter check of a join', async () => {
  const join = 'apiVersion: kubeadm.k8s.io/v1beta3\nkind: JoinConfiguration\nretired: 1\n---\napiVersion';
  const context = labWith(
    {
      'images list': { stderr: `${KLOG}${unknownField('ClusterConfiguration', 'networking.serviceSubnet')}` },
      'config validate': { exitCode: 1, stderr: `error: ${unknownField('JoinConfiguration', 'retired')}` },
    },
    editedFile(KUBEADM_YAML, 'apiVersion', join),
  );
  await checkUserFiles(context);
  expect(await findingsOf(context)).toEqual([
    `mistake ${KUBEADM_YAML}:3 kubeadm reports: unknown field "retired" in the JoinConfiguration`,
    `mistake ${KUBEADM_YAML}:14 kubeadm reports: unknown field "networking.serviceSubnet" in the ClusterConfiguration`,
  ]);
});

test('all rejections come at once, each with its cause', async () => {
  const context = labWith(
    {
      'haproxy -c': TYPO,
      '--config-test': {
        exitCode: 5,
        stdout: "(Line 17) (API) tracked interface eth8 doesn't exist\nNon-existent interface specified\n",
      },
      'images list': {
        exitCode: 1,
        stderr: `${KLOG}${unknownField('InitConfiguration', 'a')}error: bad subnet\n`,
      },
      ...MISSING_PROGRAM,
    },
    { 'deploy/common/etc/systemd/system/own.service': '[Install]\n' },
  );
  expect(await checkUserFiles(context).catch(explainError)).toMatchInlineSnapshot(`
    "cp-1, cp-2: haproxy rejects deploy/common/etc/haproxy/haproxy.cfg:
      [ALERT] config : parsing [deploy/common/etc/haproxy/haproxy.cfg:9] : unknown option 'htpchk'
    → correct the file; if production accepts it, compare its version of the program with the lab's in docs/your-files.md
    cp-1, cp-2: keepalived rejects deploy/common/etc/keepalived/keepalived.conf:
      (Line 17) (API) tracked interface eth8 doesn't exist
      Non-existent interface specified
    → a host of a lab has only the interface of the VIP; leave out what uses eth8
    cp-2: kubeadm rejects deploy/kubeadm.yaml:
      error: bad subnet
    → correct the file; if production accepts it, compare its version of the program with the lab's in docs/your-files.md
    cp-1, cp-2: own does not start with deploy/common/etc/systemd/system/own.service:
      /opt/lb/haproxy: No such file or directory
    → the lab has no /opt/lb/haproxy; add it to the key files, or create its folder with a line in etc/tmpfiles.d"
  `);
});

test("Debian's HAProxy does not judge a file that the user's own unit reads", async () => {
  await expect(checkUserFiles(labWith({ 'haproxy -c': TYPO }, OWN_UNIT))).resolves.toBeUndefined();
});

test('a unit without its program is named with its file, although systemd reports a start', async () => {
  const text = await startServices(labWith(MISSING_PROGRAM, OWN_UNIT)).catch(explainError);
  expect(text).toContain(`cp-1, cp-2: haproxy does not start with ${UNIT}:`);
  expect(text).toContain('→ the lab has no /opt/lb/haproxy;');
});

test("HAProxy starts with a maxconn above the machine's limit on open files", async () => {
  const log = '[ALERT] [haproxy.main()] Cannot raise FD limit to 40020, limit is 1024.';
  const context = labWith({ journalctl: { stdout: log }, '/proc/1/limits': { stdout: '20000\n' } });
  for (const host of context.lab.hosts)
    host.when(
      (argv) => argv.join().includes('systemctl start'),
      () => ({
        exitCode: host.commands.some(({ argv }) => argv.join().includes('no strict-limits')) ? 0 : 1,
      }),
    );
  await startServices(context);
  expect(await findingsOf(context)).toEqual([
    expect.stringMatching(/^note .* the limit on this machine is 20000$/),
  ]);
});

test.each([
  ["unable to stat SSL certificate from file '/etc/a.pem' : No such file or directory.", 'no /etc/a.pem;'],
  ['[emerg] 81#81: open() "/run/x/n.pid" failed (2: No such file or directory)', 'no /run/x/n.pid;'],
  ["[/etc/haproxy/haproxy.cfg:15] : 'server a/b' : could not resolve address 'b.test'.", 'list b.test in'],
  ['getpwnam("nginx") failed in /etc/nginx/nginx.conf:1', 'no user or group nginx'],
  ['FATAL: Module ip_vs not found in directory /lib/modules/6.1', 'load the module ip_vs'],
  [
    'Cannot raise FD limit to 40020, limit is 20000.',
    "needs 40020 open files; raise the limit of this machine's",
  ],
  ["parsing [/etc/haproxy/haproxy.cfg:9] : unknown option 'htpchk'", 'correct the file'],
])('the advice for %s', (words, advice) => {
  expect(rejectionError(labWith({}).topology, 'cp-1', 'rejected', words).hint).toContain(advice);
});

test('users and paths that the lab adds are notes, and those that it has are not', async () => {
  const context = labWith(
    { 'read -r kind': { stdout: 'user deploy\npath /usr/sbin/pidof\n' } },
    {
      ...editedFile(KEEPALIVED_CONF, 'script_user root', 'script_user deploy ops # user other'),
      'deploy/common/etc/keepalived/check.sh': '#!/bin/sh\n/usr/sbin/pidof haproxy || /opt/bin/own\n',
      ...editedFile(
        HAPROXY_CFG,
        'defaults',
        'global\n stats socket /s user a group b\nuserlist u\n user c password d\ndefaults',
      ),
    },
  );
  const names = requirementsOfFiles(context.topology, 'cp-1').map(({ name }) => name);
  expect(names).toEqual(['deploy', 'ops', '/usr/sbin/pidof', 'a', 'b']);
  await addMissingRequirements(context, context.lab.host('cp-1'));
  expect(await findingsOf(context)).toEqual([
    `note ${KEEPALIVED_CONF}:3 the lab has added the user deploy`,
    expect.stringMatching(/check\.sh:2 the lab has added \/usr\/sbin\/pidof/),
  ]);
});

test.each([
  ['', 0],
  ['(Line 9) Unable to set default user keepalived_script for script\n', 1],
])('keepalived decides whether its default user exists: %j', async (stdout, count) => {
  const context = labWith({ '--config-test': { exitCode: count * 5, stdout } });
  await checkUserFiles(context);
  const guess = {
    id: 'no-script-user',
    severity: 'weakness',
    where: '',
    what: '',
    consequence: '',
    remedy: '',
  } as const;
  const snapshot = { design: context.topology, buildRemarks: await readRemarks(context.lab) };
  expect(reconcileWithKeepalived([guess], snapshot)).toHaveLength(count);
});

test("keepalived's remark about a line is dropped only if lint reports that line", async () => {
  const stdout = "(Line 16) Unknown keyword 'advert_in'\n(Line 13) invalid number\n";
  const edit = editedFile(KEEPALIVED_CONF, 'advert_int', 'advert_in');
  const context = labWith({ '--config-test': { exitCode: 5, stdout } }, edit);
  await checkUserFiles(context);
  const snapshot = { design: context.topology, buildRemarks: await readRemarks(context.lab) };
  const ofPrograms = applyRules({ buildRemarks: snapshot.buildRemarks }).findings;
  const linesLeft = (others: readonly LintFinding[]): readonly string[] =>
    reconcileWithKeepalived([...others, ...ofPrograms], snapshot).flatMap(
      ({ where }) => /^cp-1:.*:(\d+)$/.exec(where)?.[1] ?? [],
    );
  expect(linesLeft([])).toEqual(['16', '13']);
  const onHost = lintTopologyAndFiles(context.topology)
    .findings.filter(({ id }) => id === 'setting-ignored')
    .map((one) => ({ ...one, where: 'cp-1:/etc/keepalived/keepalived.conf', files: [] }));
  expect(linesLeft(onHost)).toEqual(['13']);
  expect(reconcileWithKeepalived(onHost, snapshot)[0]?.files).toEqual([`${KEEPALIVED_CONF}:16`]);
});
