// Bad commits to a lab's files: which are found without a cluster, and which file is named.
import { chmodSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { DAEMON_SET } from '../../test/no-lab/unit/advice/files.ts';
import { readableUserFiles } from '../config/lab-files/readable.ts';
import { loadTopology } from '../config/read-topology.ts';
import { isOpenFinding, type LintFinding } from '../domain/finding.ts';
import type { HostFact } from '../domain/inspection.ts';
import { applyRules } from '../lint/index.ts';
import { findingsOfUser } from '../lint/user-files/findings.ts';
import { locateAllSettings } from '../lint/user-files/places.ts';
import { designOfTopology } from './designs.ts';
import { lint } from './lint-files.ts';

const CONF = 'cp/etc/keepalived/keepalived.conf';
const TIMERS = 'cp/etc/keepalived/timers.conf';
const CHECK = 'cp/usr/local/bin/check.sh';
const HAPROXY = 'cp/etc/haproxy/haproxy.cfg';
const PRESET = 'cp/etc/systemd/system-preset/10-api.preset';
const UNIT = 'cp/etc/systemd/system/haproxy.service.d/local.conf';

const FILES: Readonly<Record<string, string>> = {
  'lab.yaml': `network: 10.9.0.0/24
vip: 10.9.0.10/32
hosts:
  - { name: cp-1, address: 10.9.0.11, roles: [master, etcd] }
  - { name: cp-2, address: 10.9.0.12, roles: [master, etcd] }
  - { name: cp-3, address: 10.9.0.13, roles: [master, etcd] }
  - { name: worker, address: 10.9.0.21, roles: [node] }
files: { masters: cp }
kubeadm: [kubeadm.yaml]
`,
  'kubeadm.yaml': `apiVersion: kubeadm.k8s.io/v1beta4
kind: ClusterConfiguration
controlPlaneEndpoint: 10.9.0.10:8443
scheduler:
  extraArgs:
    - { name: profiling, value: 'false' }
`,
  [CONF]: `vrrp_script api {
  script "/usr/local/bin/check.sh"
  interval 1
  fall 6
}
vrrp_instance api {
  interface eth0
  virtual_router_id 9
  @cp-1 priority 102
  @cp-2 priority 101
  @cp-3 priority 100
  include timers.conf
  virtual_ipaddress {
    10.9.0.10/32
  }
  track_script {
    api
  }
}
`,
  [TIMERS]: '# advert_int 5 was too slow\nadvert_int 2\n',
  [CHECK]: '#!/bin/sh\n# curl must fail on errors\ncurl -fsk -m 1 https://127.0.0.1:8443/readyz\n',
  [HAPROXY]: `listen api
  mode tcp
  bind :8443
  timeout connect 1s
  option httpchk GET /readyz
  default-server check check-ssl verify none inter 1s fall 3
  server a 10.9.0.11:6443
  server b 10.9.0.12:6443
  server c 10.9.0.13:6443
`,
  [PRESET]: 'disable chrony.service\ndisable haproxy.service\n',
  [UNIT]: '[Service]\nRestart=no\n',
};

/** Writes the files with one edit, and returns the path of the topology. */
function labWith(file = '', from = '', to = ''): string {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-files-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  for (const [path, text] of Object.entries(FILES)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), path === file ? text.replace(from, to) : text, { mode: 0o755 });
  }
  return join(folder, 'lab.yaml');
}

function openFindings(lab: string, accept: Parameters<typeof lint>[1] = []): string[] {
  return lint([lab], accept).flatMap(({ findings }) =>
    findings.filter(isOpenFinding).map(({ id, where }) => `${id} ${where}`),
  );
}

const etcdServers = (...hosts: readonly string[]): string =>
  `apiServer: { extraArgs: [{ name: etcd-servers, value: '${hosts.map((one) => `https://10.9.0.${one}:2379`).join()}' }] }\nscheduler:`;
const pinned = (...hosts: readonly string[]): string[] =>
  hosts.map(() => 'pinned-to-one-member kubeadm.yaml:4');

test.each([
  ['nothing', '', '', '', []],
  ['a spare server', HAPROXY, '13:6443', '13:6443 backup', []],
  ['a server by its name', HAPROXY, '10.9.0.13', 'api3.example.com', []],
  ['no endpoint in a partial document', 'kubeadm.yaml', 'controlPlaneEndpoint', '#', []],
  ['curl without -f', CHECK, '-fsk', '-sk', [`check-ignores-errors ${CHECK}:3`]],
  ['a check that gives up first', CONF, 'fall 6', 'fall 1', [`check-asks-other-host ${CONF}:4`]],
  ['CRLF in the check', CHECK, 'sh\n', 'sh\r\n', [`check-cannot-start ${CONF}:2`]],
  ['CRLF after env', CHECK, '/bin/sh\n', '/usr/bin/env sh\r\n', [`check-cannot-start ${CONF}:2`]],
  ['a check without #!', CHECK, '#!/bin/sh', '', [`check-cannot-start ${CONF}:2`]],
  ['a mark before a block', CONF, '', '\uFEFF', [`setting-ignored ${CONF}:1`]],
  ['a mark before a comment', CONF, '', '\uFEFF# API\n', []],
  ['a mark in haproxy.cfg', HAPROXY, '', '\uFEFF', [`balancer-does-not-start ${HAPROXY}:1`]],
  ['a TCP check', HAPROXY, 'option httpchk', '#', [`balancer-checks-port-only ${HAPROXY}:1`]],
  ['a missing server', HAPROXY, 'server c 10', '# 10', [`balancer-one-server ${HAPROXY}:1`]],
  ['a disabled server', HAPROXY, '13:6443', '13:6443 disabled', [`balancer-one-server ${HAPROXY}:1`]],
  ['a wrong address', HAPROXY, '0.13:', '0.31:', [`balancer-one-server ${HAPROXY}:9`]],
  ['a wrong port', HAPROXY, '12:6443', '12:6433', [`balancer-one-server ${HAPROXY}:8`]],
  ['no election', 'kubeadm.yaml', 'profiling', 'leader-elect', ['no-leader-election kubeadm.yaml:6']],
  ['one node as the endpoint', 'kubeadm.yaml', '0.10:', '0.12:', ['pinned-to-one-apiserver kubeadm.yaml:3']],
  ['one etcd member for all', 'kubeadm.yaml', 'scheduler:', etcdServers('11'), pinned('cp-2', 'cp-3')],
  ['all etcd members', 'kubeadm.yaml', 'scheduler:', etcdServers('11', '12', '13'), []],
])('lint of a lab with %s', (_, file, from, to, expected) => {
  expect(openFindings(labWith(file, from, to))).toEqual(expected);
});

test("keepalived's default user may come from sysusers.d", () => {
  const lab = labWith(CONF, '', 'global_defs {\n  enable_script_security\n}\n');
  expect(openFindings(lab)).toEqual([`no-script-user ${CONF}:2`]);
  mkdirSync(join(dirname(lab), 'cp/etc/sysusers.d'));
  writeFileSync(join(dirname(lab), 'cp/etc/sysusers.d/own.conf'), 'u keepalived_script\n');
  expect(openFindings(lab)).toEqual([]);
});

test('a check needs its executable bit, unless a shell runs it', () => {
  const labs = [labWith(), labWith(CONF, '"/usr', '"/bin/sh /usr')];
  for (const lab of labs) chmodSync(join(dirname(lab), CHECK), 0o644);
  expect(labs.map((lab) => openFindings(lab))).toEqual([[`check-cannot-start ${CONF}:2`], []]);
});

test('a check in a function counts on hosts without the VIP', () => {
  const script = `#!/bin/bash
reach() { timeout 1 bash -c ": > /dev/tcp/$1/8443"; }
reach 127.0.0.1 || exit 1
if ip -o addr show | grep -qF 10.9.0.10; then
  reach 10.9.0.10 || exit 1
fi
`;
  expect(openFindings(labWith(CHECK, FILES[CHECK], script))).toEqual([]);
});

test('no remedy advises a fall that another rule finds too slow', () => {
  const lab = labWith(CONF, 'interval 1\n  fall 6', 'interval 2\n  fall 1');
  const remedies = (inter: string): string[] => {
    writeFileSync(join(dirname(lab), HAPROXY), (FILES[HAPROXY] ?? '').replace('inter 1s', `inter ${inter}`));
    const findings = lint([lab]).flatMap((one) => one.findings);
    return findings.flatMap(({ id, remedy }) => (id === 'check-asks-other-host' ? remedy : []));
  };
  expect(remedies('1s')).toEqual([expect.stringContaining('set fall')]);
  expect(remedies('5s')).toEqual([expect.stringMatching(/^let the script repeat/)]);
});

test('an fstab among the files is listed as not checked', () => {
  const lab = labWith();
  writeFileSync(join(dirname(lab), 'cp/etc/fstab'), '/swap.img none swap sw 0 0\n');
  expect(lint([lab])[0]?.notChecked).toContainEqual(expect.stringMatching(/^cp\/etc\/fstab: swap/));
});

test('kube-vip in the application is refused if it serves the control plane', () => {
  const lab = labWith('lab.yaml', 'files:', 'application: { manifests: [vip.yaml] }\nfiles:');
  const write = (text: string): void => writeFileSync(join(dirname(lab), 'vip.yaml'), text);
  write(DAEMON_SET);
  expect(() => loadTopology(lab)).toThrow(/lab\.yaml:8:\d+: .*found kube-vip with cp_enable in vip\.yaml/);
  write(DAEMON_SET.replace('cp_enable, value: "true"', 'cp_enable, value: "false"'));
  expect(() => loadTopology(lab)).not.toThrow();
});

test('separate balancers need no -f', () => {
  const lab = labWith(CHECK, '-fsk', '-sk');
  const hosts = [1, 2, 3].map((n) => `  - { name: cp-${n}, address: 10.9.0.${n}, roles: [balancer] }\n`);
  const text = (FILES['lab.yaml'] ?? '').replaceAll('cp-', 'api-');
  writeFileSync(lab, text.replace('files: { masters', `${hosts.join('')}files: { balancers`));
  expect(openFindings(lab)).toEqual([]);
});

test("the VIP's mask is compared only with a network that the topology has", () => {
  const [named, unnamed] = [labWith(CONF, '/32', '/25'), labWith(CONF, '/32', '/24')];
  writeFileSync(unnamed, (FILES['lab.yaml'] ?? '').replace(/^network.*/, ''));
  expect([named, unnamed].map((lab) => openFindings(lab))).toEqual([[`vip-mask ${CONF}:13`], []]);
});

test("HAProxy's defaults apply to a backend in another file", () => {
  const lab = labWith(HAPROXY, FILES[HAPROXY], 'defaults\n  timeout client 10s\n');
  writeFileSync(join(dirname(lab), 'cp/etc/haproxy/more.cfg'), FILES[HAPROXY] ?? '');
  expect(openFindings(lab)).toEqual(['balancer-cuts-idle cp/etc/haproxy/more.cfg:1']);
});

test('a finding is accepted by its file, and not by another file', () => {
  const lab = labWith(CHECK, '-fsk', '-sk');
  const entry = { id: 'check-ignores-errors', reason: 'known' };
  expect(openFindings(lab, [{ ...entry, where: '*/check.sh' }])).toEqual([]);
  expect(openFindings(lab, [{ ...entry, where: HAPROXY }])).toHaveLength(1);
});

test('predictions use the included timers and the check script', () => {
  expect(designOfTopology(labWith()).instances[1]).toMatchObject({
    host: 'cp-2',
    priority: 101,
    advertIntervalS: 2,
    trackScripts: [{ fall: 6, content: FILES[CHECK] }],
  });
});

function surveyedLab() {
  const { topology } = loadTopology(labWith());
  if (!topology.userFiles) throw new Error('the lab has no files');
  return { topology, files: readableUserFiles(topology.userFiles) };
}

test('a setting is found in an included file, and a default is traced to the kubeadm file', () => {
  const settings = locateAllSettings(surveyedLab().files);
  expect(settings['advert_int']).toEqual({ files: [`${TIMERS}:2`], values: ['advert_int 2'] });
  expect(settings['election-timeout of etcd']).toEqual({ files: ['kubeadm.yaml'], values: [] });
  expect(settings['lease of kube-vip']).toBeUndefined();
});

test.each<[HostFact, string[]]>([
  [['unit', 'haproxy', 'disabled'], [`unit-not-enabled ${PRESET}:2`]],
  [['no-restart', 'haproxy'], [`would-not-start ${UNIT}:2`]],
  [['changed', 'haproxy', '/etc/haproxy/haproxy.cfg'], []],
  [['unset', 'net.ipv4.ip_nonlocal_bind', '/etc/sysctl.d'], []],
])('in the built lab, the fact %j gives %j', (fact, expected) => {
  const { topology: design, files } = surveyedLab();
  const { findings } = applyRules({
    access: 'hosts',
    design,
    endpoint: 'https://10.9.0.10:8443',
    hosts: [{ host: 'cp-2', programs: [], facts: [fact] }],
  });
  expect(findings.map(({ id }) => id)).toContain('one-node');
  const open = findingsOfUser(findings, design, files).filter(isOpenFinding);
  expect(open.map(({ id, files: own }) => `${id} ${own?.join() ?? ''}`)).toEqual(expected);
});

test('clients that kubeadm has tied to one node are traced to controlPlaneEndpoint', () => {
  const { topology: design, files } = surveyedLab();
  const users = ['kube-proxy', 'kubeadm-config'].map((who) => ({
    who,
    where: who,
    servers: ['10.9.0.11:6443'],
  }));
  const answers = design.hosts
    .slice(0, 3)
    .map(({ name: host, address }) => ({ host, address, port: 6443, version: undefined, answers: [] }));
  const { findings } = applyRules({
    access: 'hosts',
    design,
    endpoint: 'https://10.9.0.10:8443',
    answers,
    clients: { users, tied: [] },
  });
  const open = findingsOfUser(findings, design, files).filter(isOpenFinding);
  expect(open.map((one) => one.files)).toEqual([['kubeadm.yaml:3'], ['kubeadm.yaml:3']]);
});

test('a finding without a file of the user still counts, unless its rule only examines files', () => {
  const { topology, files } = surveyedLab();
  const found = (id: string): LintFinding => ({
    id,
    severity: 'weakness',
    where: 'cp-1',
    what: '',
    consequence: '',
    remedy: '',
  });
  expect(findingsOfUser(['path-to-apiserver', 'kube-vip-releases-late'].map(found), topology, files)).toEqual(
    [found('path-to-apiserver')],
  );
});
