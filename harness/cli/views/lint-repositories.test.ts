// A whole repository as the input of lint: which files are checked, which are named as unread, and which are only counted.
import { dirname, relative } from 'node:path';
import { expect, test } from 'vitest';
import { loadDesigns } from '../../advise/designs.ts';
import { lint } from '../../advise/lint-files.ts';
import { renderLint } from './lint.ts';
import {
  edited,
  type Files,
  HAPROXY,
  HOST,
  INSTANCE,
  K0SCTL,
  KEEPALIVED,
  POD,
  SCRIPT,
  VIP,
  written,
} from '../../../test/no-lab/unit/advice/files.ts';

/** Every repository has a README, which is one ignored file. */
function repository(files: Files): string {
  return dirname(written({ 'README.md': KEEPALIVED, ...files })[0] ?? '');
}

function linted(files: Files): {
  ids: string[];
  unread: string[];
  ignored: number | undefined;
  text: string;
} {
  const folder = repository(files);
  const reports = lint([folder]);
  return {
    ids: reports.flatMap(({ findings }) => findings.map(({ id }) => id)),
    unread: reports.flatMap(({ unrelated = [] }) => unrelated.map((file) => relative(folder, file))),
    ignored: reports.at(-1)?.ignoredFiles,
    text: renderLint(reports).replaceAll(`${folder}/`, ''),
  };
}

const BALANCER = `${HAPROXY}  server cp3 192.0.2.13:6443\n`;
const UNCHECKED = { 'lb/haproxy.cfg': edited(BALANCER, 'default-server check ', 'default-server ') };
const KUBEADM = `apiVersion: kubeadm.k8s.io/v1beta4
kind: ClusterConfiguration
controlPlaneEndpoint: ${VIP}:6443
scheduler:
  extraArgs: [{ name: leader-elect, value: "false" }]
`;
const TALOS = `machine:
  type: controlplane
  network:
    interfaces: [{ addresses: [${HOST}/24], vip: { ip: ${VIP} } }]
cluster:
  controlPlane: { endpoint: "https://${HOST}:6443" }
`;
const indented = (text: string): string => text.replaceAll(/^(?=.)/gm, '    ');

test.each([
  ['LICENSE', 'You must\ninclude a copy\n'],
  ['Makefile', 'include common.mk\n'],
  ['multipath.conf', 'defaults {\n  find_multipaths yes\n}'],
  ['lb/multipath.conf', 'defaults\n{\n  find_multipaths yes\n}'],
  ['web/haproxy.cfg', 'backend shop\n  mode http\n  server a 10.0.0.1:80'],
  ['web/nginx.conf', 'server {\n\u00a0listen 80;\n  location / { proxy_pass http://apiserver; }\n}\n'],
  ['cd/values.yaml', 'server:\n  replicas: 2\n'],
  ['mesh/values.yaml', 'cni:\n  chained: true\n'],
  ['net/values.yaml', 'cluster:\n  name: home\n'],
  ['db/values.yaml', 'cluster:\n  network: {}\nreplicas: 3\n'],
  ['apps/values.yaml', 'applications:\n  - name: shop\n'],
  ['bot.yaml', 'server: https://chat.example.org\ntoken: abc\n'],
  ['Chart.yaml', 'name: shop\n'],
  ['inventory.yaml', 'hosts:\n  - { name: cp-1, address: 192.0.2.1 }\n'],
  ['chart/templates/pod.yaml', '{{- if .Values.on }}\nkind: Pod\n{{- end }}\n'],
  ['modules.tpl', '{{- if .On }}\nmachine:\n  kernel: {}\n{{- end }}\n'],
  ['broken.yaml', 'a: [\n'],
  ['empty.yaml', ''],
  ['tool', '\0ELF'],
  ['conf_test.go', `const conf = \`\n${KEEPALIVED}\`\n`],
])('%s is only counted', (name, text) => {
  const result = linted({ ...UNCHECKED, [name]: text });
  expect(result).toMatchObject({ ids: ['balancer-without-check'], unread: [], ignored: 2 });
  expect(result.text).not.toContain(name);
  expect(result.text).toMatch(/\nIgnored 2 unrelated files.\n$/);
});

test.each([
  [
    'vip.j2',
    edited(KEEPALIVED, '  state', '{% if a %}\n  state'),
    'vip.j2:7: this is a template with conditions',
  ],
  ['keepalived.conf', edited(KEEPALIVED, 'readyz"', 'readyz'), 'keepalived.conf:2: expected a closing quote'],
  ['keepalived.conf', '$ANSIBLE_VAULT;1.1;AES256\n6162\n', 'keepalived.conf is encrypted'],
  ['haproxy.cfg', '', 'haproxy.cfg is empty'],
  ['node.tftpl', `${TALOS}%{ if a }\n---\nkind: Other\n`, 'node.tftpl:7: this is a template with conditions'],
  [
    'agent.j2',
    'server: https://{{ vip }}:6443\n{{ more }}\n',
    'agent.j2:2: this is a template that generates',
  ],
  ['init.yaml', `${KUBEADM}a: [\n`, 'init.yaml:7:1: invalid YAML'],
  ['k0sctl.yaml', edited(K0SCTL, 'role: controller', 'role: boss'), 'k0sctl.yaml:3:13: spec.hosts[0].role'],
  ['lab.yaml', 'dns: none\nguard: maybe\n', 'lab.yaml:2:1: guard'],
  [
    'tasks.yml',
    `- copy:\n   content: |\n${indented(KUBEADM)}`,
    'tasks.yml: it has settings of kubeadm in a form',
  ],
  [
    'main.tf',
    `locals {\n  conf = <<EOT\n${KEEPALIVED}EOT\n}\n`,
    'main.tf: it has settings of keepalived in a form',
  ],
  [
    'vip.sh',
    `docker run -e KEEPALIVED_VIRTUAL_IPS=${VIP} -e KEEPALIVED_PRIORITY=90 vip\n`,
    'vip.sh: it has settings of keepalived in a form',
  ],
  [
    'join.yml',
    '- set_fact:\n    config: { server: "https://{{ first }}:9345" }\n',
    'join.yml: it has settings of k3s or RKE2 in a form',
  ],
  ['up.sh', 'k3s server --cluster-init\n', 'up.sh: it has settings of k3s or RKE2 in a form'],
  ['up.sh', `cat > a.yaml <<END\n${KUBEADM}END\necho more >> a.yaml\n`, 'up.sh: it has settings of kubeadm'],
  [
    'cp.yaml',
    edited(TALOS, 'controlplane', 'control-plane'),
    'cp.yaml:2: machine.type: found "control-plane"',
  ],
  ['cp.yaml', edited(TALOS, 'type: ', 'type:\u00a0'), 'cp.yaml:2:8: found a no-break space'],
  ['up.sh', 'k3s server\0', 'up.sh is not a text file'],
  [
    'lb.sh',
    'cat > haproxy.cfg <<END\nbackend api\n$(for h in a b; do echo "server $h $h:6443"; done)\nEND\n',
    'lb.sh: it has settings of HAProxy',
  ],
  ['init.tf', 'config = {\n  cluster-init = true\n}\n', 'init.tf: it has settings of k3s'],
  [
    'play.yml',
    '- args: |\n    {% if a %}\n    --cluster-init\n    {% endif %}\n',
    'play.yml: it has settings of k3s',
  ],
  ['talconfig.yaml', 'clusterName: a\nendpoint: b\nnodes: []\n', 'talconfig.yaml: it has settings of Talos'],
  [
    'lb.j2',
    'upstream a {\n{% for h in kube_master %}\n server {{ h }}:{{ p }};\n{% endfor %}\n}\nserver {\n proxy_pass a;\n}\n',
    'lb.j2:2: this is a template',
  ],
])('%s is named as unread, and the other files are checked', (name, text, problem) => {
  const result = linted({ ...UNCHECKED, [name]: text });
  expect(result).toMatchObject({ ids: ['balancer-without-check'], unread: [name], ignored: 1 });
  expect(result.text).toContain(`Not checked: ${problem}`);
});

test.each([
  ['up.sh', `cat > /root/init.yaml <<END\n${KUBEADM}END\n`, 'no-leader-election'],
  ['cp.yaml', `${TALOS}---\napiVersion: v1alpha1\nkind: HostnameConfig\n`, 'pinned-to-one-apiserver'],
  ['cp.json', '{"cluster": {"scheduler": {"extraArgs": {"leader-elect": "false"}}}}', 'no-leader-election'],
  ['a.yaml', '"kube-scheduler-arg": [leader-elect=false]\n', 'no-leader-election'],
  ['lb.j2', `{{ ansible_managed | comment }}\n${UNCHECKED['lb/haproxy.cfg']}`, 'balancer-without-check'],
  ['vip', `$ID=51\n${INSTANCE.replace(/ {2}track_script[^}]*\}\n/, '')}`, 'no-check'],
  ['lab.yaml', 'guard: "off"\n', 'etcd-on-nodes'],
])('%s is checked', (name, text, id) => {
  expect(linted({ [name]: text })).toMatchObject({
    ids: expect.arrayContaining([id]),
    unread: [],
    ignored: 1,
  });
});

test('an included file is no host of its own, and a script that is no check is not checked', () => {
  const files = {
    'keepalived.conf': 'include conf.d/*\n',
    'conf.d/check': SCRIPT,
    'conf.d/vip': edited(INSTANCE, '  state', '  notify /opt/tell.sh\n  state'),
    'tell.sh': 'logger "$@"\n',
  };
  const { text, unread } = linted(files);
  expect(unread).toEqual([]);
  expect(text.match(/^Checked: \S+/gm)).toEqual(['Checked: keepalived.conf:']);
  expect(text).toMatch(/Not checked: tell\.sh[^]*Ignored 1 /);
});

test('a kube-vip that is only for Services does not prevent a pass', () => {
  const files = { 'haproxy.cfg': HAPROXY, 'pod.yaml': edited(POD, 'cp_enable', 'svc_enable') };
  expect(linted(files)).toMatchObject({ unread: [], text: expect.stringContaining('only for Services') });
});

test('a repository without a relevant file is an error', () => {
  expect(() => linted({ 'values.yaml': 'server:\n  port: 1\n' })).toThrow(
    'no file that holdfast knows among 2',
  );
});

test('the files of different clusters are not compared', () => {
  const other = TALOS.replaceAll('192.0.2.', '198.51.100.');
  expect(linted({ 'prod/cp-1/a.yaml': TALOS, 'test/cp-1/a.yaml': other })).toMatchObject({
    ids: expect.not.arrayContaining(['settings-differ']),
    text: expect.stringContaining('2 separate groups'),
  });
  expect(linted({ 'cp-1/a.yaml': TALOS, 'cp-2/a.yaml': other }).ids).toContain('settings-differ');
});

test("one cluster's distribution does not decide about another's load balancer", () => {
  const files = {
    'a/init.yaml': KUBEADM,
    'a/haproxy.cfg': BALANCER,
    '0/config.yaml': 'cluster-init: true\n',
  };
  expect(linted(files).ids).toEqual(['no-leader-election']);
});

test('predict refuses a folder whose keepalived.conf is unread', () => {
  const folder = repository({ 'keepalived.conf': `{% if a %}\n${KEEPALIVED}` });
  expect(() => loadDesigns(['reference', folder])).toThrow('keepalived.conf:1: this is a template');
});

test('a repository may have thousands of files', { tags: ['night'] }, () => {
  const many = Array.from(
    { length: 3_000 },
    (_, index) => [`apps/${index}.yaml`, 'kind: Namespace\n'] as const,
  );
  expect(linted({ ...UNCHECKED, ...Object.fromEntries(many) }).ignored).toBe(3_001);
});
