// Files as people keep them (test/fixtures/user-files/lint), and what lint and predict have to say about them.
import { readdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { lint } from '../../../../harness/advise/lint-files.ts';
import { ROOT } from '../../../support/manual.ts';
import {
  ALIAS,
  DAEMON_SET,
  edited,
  findingsIn,
  HAPROXY,
  K0SCTL,
  KEEPALIVED,
  POD,
  times,
  variable,
  VIP,
  written,
} from './files.ts';

const FOLDER = join(ROOT, 'test/fixtures/user-files/lint');

/** The files whose paths match. */
function cases(pattern: string): string[] {
  const paths = readdirSync(FOLDER, { recursive: true, encoding: 'utf8' }).filter(
    (path) => new RegExp(`^${pattern}`).test(path) && /\.[a-z]+$/.test(path),
  );
  expect(paths).not.toEqual([]);
  return paths.map((path) => join(FOLDER, path));
}

const [KEEPS, LATE] = ['kube-vip-keeps-lease', 'kube-vip-releases-late'];
const EXPECTED: readonly (readonly [patterns: string, ...ids: string[]])[] = [
  ['a1a.*before a1b.*before', 'balancer-checks-port-only'],
  ['a1a.*after a1b.*after a1b(.*after|-k0s.yaml)', 'balancer-check-refused'],
  ['a2a.*before', KEEPS],
  ['a2a.*after c3a', 'kube-vip-without-api'],
  ['a3a.*before', 'check-ignores-errors', 'check-without-weight'],
  ['a3a.*after', 'check-refused', 'check-without-weight'],
  ['a4-topology-18', 'etcd-tolerates-nothing', 'etcd-on-nodes', 'kube-vip-misses-renewal'],
  ['a4-topology-30', 'etcd-tolerates-nothing', 'etcd-on-nodes', LATE],
  ['a4a a4b b2a g1a g4a control/pod-lowercase', LATE],
  ['b4c', LATE, 'kube-vip-needs-registry'],
  ['b1a b1c b3a b3b b4a b4b g1b g3a control/daemonset', KEEPS, LATE],
  ['b5a b5a.*conf', 'check-ignores-errors'],
  ['c1a c1c c3b c3c c3d c3e', 'kube-vip-does-not-start'],
  ['c2a c2b c2c', 'kube-vip-needs-vip'],
  ['c3f', 'kube-vip-check-fails'],
  ['c4a', 'kube-vip-leases-differ'],
  ['d1a', 'etcd-tolerates-nothing'],
  ['d2a', 'k0s-address-is-vip'],
  ['d2b', 'k0s-workers-use-one-controller'],
  ['d2c', 'k0s-one-unicast-source'],
  ['d3a', 'k0s-does-not-start'],
  ['d3c', 'k0s-virtual-servers-on-workers'],
  ['f1a', 'balancer-one-server'],
  ['f2a', 'balancer-does-not-start'],
  ['g2a', 'k0s-workers-use-one-controller', 'k0s-proxy-keeps-lost-apiserver'],
  ['h1a', 'etcd-tolerates-nothing', 'etcd-on-nodes', 'vip-mask'],
  ['a2b e1a e1c e2a e2b e2c e3a g2b h2a control/pod-good'],
];

test.each(EXPECTED.flatMap(([patterns, ...ids]) => patterns.split(' ').map((one) => [one, ids] as const)))(
  '%s: %j',
  (pattern, ids) => {
    const reports = lint(cases(pattern));
    expect([...new Set(reports.flatMap(({ findings }) => findings.map(({ id }) => id)))]).toEqual(ids);
    expect(reports.flatMap(({ unrelated = [] }) => unrelated)).toEqual([]);
  },
);

test.each([
  ['g3b', 'RKE2'],
  ['g3c', 'Talos'],
  ['g3d', 'nginx'],
  ['g3e', 'kubeadm'],
])('%s is read as a file of %s', (pattern, name) => {
  expect(lint(cases(pattern))).toMatchObject([{ checked: [expect.stringContaining(name)] }]);
});

test('a remedy that depends on the cluster names its condition', () => {
  const [finding] = findingsIn({ 'haproxy.cfg': edited(HAPROXY, 'option httpchk GET /readyz', '') });
  expect(finding?.remedy).toContain('If the apiservers answer 401');
});

const FROM_MAP = DAEMON_SET.replace(/env: .*/, 'envFrom: [{ configMapRef: { name: vip } }]');

test.each([
  [
    'a placeholder',
    edited(POD, '"18"', '{{ lease }}'),
    'vip_leaseduration, which is the placeholder «lease»',
    true,
  ],
  [
    'a script that is elsewhere',
    KEEPALIVED.replace(/".*"/, '"/opt/check.sh"'),
    'what /opt/check.sh checks',
    true,
  ],
  ...[
    '${PRIORITY}',
    '$PRIORITY',
    '{the priority}',
    '${PRIORITY[${index}]}',
    '{{ priority | default("100") }}',
    '<the priority>',
    'K8S_PRIORITY',
  ].map((one): [string, string, string, boolean] => [
    one,
    edited(KEEPALIVED, '100', one, 'BACKUP', 'MASTER', VIP, one),
    'placeholders for priority, virtual_ipaddress',
    true,
  ]),
  ['a missing ConfigMap', FROM_MAP, 'ConfigMap vip', false],
  ['a kube-vip for Services', edited(POD, 'cp_enable', 'svc_enable'), 'only for Services', false],
  ['a keepalived.conf without instances', 'global_defs {\n}\n', 'no vrrp_instance', false],
])('%s is named as not checked', (_, text, gap, isRead) => {
  const [report] = lint(written({ file: text }));
  expect(report).toMatchObject({
    findings: [],
    notChecked: expect.arrayContaining([expect.stringContaining(gap)]),
  });
  expect(report?.unrelated === undefined).toBe(isRead);
});

const SHORT = edited(POD, times(18, 8, 1), '', 'v1.2.3', 'v0.8.2');

test.each<[string, Record<string, string>]>([
  ['the defaults of an older version', { 'pod.yaml': SHORT }],
  [
    'a command',
    {
      'init.yaml': `runcmd:\n- ctr run kube-vip:v0.9.2 vip /kube-vip manifest pod --interface $(ip route | cut -f 5) --arp --controlplane --address ${VIP} > pod.yaml`,
    },
  ],
  [
    'a script',
    { 'init.yaml': `runcmd: [${JSON.stringify(`set -e\ncat > pod.yaml <<'END'\n${SHORT}END\nsync\n`)}]` },
  ],
  ['a pod beside other manifests', { 'pod.yaml': SHORT, 'rbac.yaml': 'kind: ServiceAccount\n' }],
  ['an encoded file', { 'init.yaml': `write_files: [{ encoding: b64, content: ${btoa(SHORT)} }]` }],
  [
    'a variable that overrides its flag',
    {
      'pod.yaml': edited(
        SHORT,
        'env: [',
        `args: [--leaseDuration, "60"]\n      env: [${variable('vip_leaseduration', '5')}`,
      ),
    },
  ],
  [
    'a ConfigMap in another file',
    {
      'set.yaml': edited(FROM_MAP, 'v1.2.3', 'v0.8.2'),
      'map.yaml':
        'kind: ConfigMap\nmetadata: { name: vip }\ndata: { vip_arp: "1", cp_enable: T, address: 192.0.2.10 }',
    },
  ],
])('the lease is read from %s', (_, files) => {
  expect(findingsIn(files)).toContainEqual(
    expect.objectContaining({ id: LATE, what: expect.stringContaining('up to 7 s') }),
  );
});

test('a grep for the VIP does not hide that curl ignores errors', () => {
  const script =
    '#!/bin/sh\ncurl -sk -m 1 https://localhost:${APISERVER_PORT}/ -o /dev/null || exit 1\nip addr | grep -q 192.0.2.10\n';
  const found = findingsIn({
    'keepalived.conf': KEEPALIVED.replace(/".*"/, '"/bin/sh /opt/check.sh"'),
    'check.sh': script,
  });
  expect(found).toMatchObject([{ id: 'check-ignores-errors', remedy: expect.stringContaining('/readyz') }]);
});

test.each(['{% if arp %}', '%{ if arp ~}'])('a template with %s is refused at its line', (line) => {
  expect(() => findingsIn({ 'pod.yaml.j2': edited(POD, 'spec:\n', `spec:\n${line}\n`) })).toThrow(
    'pod.yaml.j2:3: this is a template',
  );
});

test('placeholders for addresses do not hide a weight that is too small', () => {
  const one = edited(KEEPALIVED, VIP, '${VIP}', 'advert_int', 'unicast_src_ip <own>\n  advert_int');
  expect(findingsIn({ 'a.conf': one, 'b.conf': edited(one, '100', '50') })).toMatchObject([
    { id: 'weight-too-small' },
  ]);
});

test('a file with the name of a built-in topology is read', () => {
  const [[path = ''], before] = [written({ 'kube-vip': SHORT }), process.cwd()];
  process.chdir(dirname(path));
  onTestFinished(() => process.chdir(before));
  expect(lint(['kube-vip'])[0]?.checked).toEqual([expect.stringContaining('kube-vip v0.8.2')]);
});

test('a DaemonSet that uses the Service can give the VIP to a worker', () => {
  const anywhere = DAEMON_SET.replace('KUBERNETES_SERVICE_HOST', 'other');
  const consequences = (text: string): string =>
    findingsIn({ 'set.yaml': text })
      .map((one) => one.consequence)
      .join();
  expect(consequences(anywhere)).toContain('a worker');
  expect(
    consequences(edited(anywhere, 'containers:', 'nodeSelector: { role: cp }\n      containers:')),
  ).not.toContain('a worker');
  expect(consequences(edited(anywhere, 'v1.2.3', 'v0.3.7'))).toBe('');
});

test('files inside ConfigMaps and cloud-init are read, with their lines', () => {
  const block = (text: string): string => `|\n${text.replaceAll(/^(?=.)/gm, '    ')}`;
  const map = (text: string): string => `kind: ConfigMap\ndata:\n  keepalived.conf: ${block(text)}`;
  expect(
    findingsIn({ 'maps.yaml': `${map(KEEPALIVED)}---\n${map(edited(KEEPALIVED, '100', '50'))}` }),
  ).toMatchObject([{ id: 'weight-too-small', where: expect.stringMatching(/maps.yaml:4$/) }]);
  const init = `write_files:\n- path: /etc/haproxy/haproxy.cfg\n  content: ${block(edited(HAPROXY, 'tcp', 'http'))}`;
  expect(findingsIn({ 'init.yaml': init })).toMatchObject([{ id: 'balancer-speaks-http' }]);
});

test('commands beside a pod fill in its values and its alias', () => {
  const pod = edited(POD, ALIAS, '', '"18"', 'the_lease');
  const commands =
    'runcmd:\n- sed -i s/the_lease/18/ pod.yaml\n- echo "127.0.0.1 kubernetes" >> /etc/hosts\n';
  expect(findingsIn({ 'init.yaml': pod })).toHaveLength(2);
  expect(findingsIn({ 'init.yaml': `${pod}---\n${commands}` })).toEqual([]);
});

test.each([
  ['[ "$body" != "" ]', ['check-ignores-errors']],
  ['[ "$body" = ok ]', []],
])('a check that ends with %s: %j', (end, ids) => {
  const files = {
    'keepalived.conf': KEEPALIVED.replace(/".*"/, '"/opt/check.sh"'),
    'check.sh': `body=$(curl -k -m 1 https://localhost:6443/readyz)\n${end}\n`,
  };
  expect(findingsIn(files).map(({ id }) => id)).toEqual(ids);
});

test('a key of a host of k0sctl below ssh is refused', () => {
  expect(() => findingsIn({ 'k0sctl.yaml': edited(K0SCTL, 'ssh: {', 'ssh: { installFlags: [],') })).toThrow(
    'beside ssh',
  );
});

test.each([
  [2, ['etcd-tolerates-nothing']],
  [3, []],
])('the files of %i servers of k3s give %j', (count, expected) => {
  const files = Array.from({ length: count }, (_, index) => {
    const start = index === 0 ? 'cluster-init: true' : 'server: https://192.0.2.10:6443';
    return [
      `s${index}/config.yaml`,
      `${start}\nnode-ip: 192.0.2.1${index + 1}\ntls-san: [192.0.2.10]\n`,
    ] as const;
  });
  const ids = findingsIn(Object.fromEntries(files)).map(({ id }) => id);
  expect(ids.filter((id) => id.startsWith('etcd-'))).toEqual(expected);
});
