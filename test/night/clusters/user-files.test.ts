// Labs that are built from a user's files, with the real keepalived, HAProxy and kubeadm.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { runLocal } from '../../../harness/hosts/local.ts';
import type { RunResultFile } from '../../../harness/judge/result/result.ts';
import { bridgeName } from '../../../harness/lab/providers/containers/labels.ts';
import { keptFolder } from '../../support/kept-folder.ts';
import {
  editedFile,
  HAPROXY_CFG,
  KEEPALIVED_CONF,
  KUBEADM_YAML,
  type RepositoryFiles,
  writeRepository,
} from '../../support/lab-files.ts';
import { type Ended, startHoldfast } from '../../support/holdfast-command.ts';
import { remains } from '../../support/clusters/machine-remains.ts';

const folder = keptFolder('user-files');
const holdfast = (...words: readonly string[]): Promise<Ended> => startHoldfast(folder, ...words).ended;

test.each([
  [
    'each of three programs',
    {
      ...editedFile(HAPROXY_CFG, 'option httpchk', 'option htpchk'),
      ...editedFile(KEEPALIVED_CONF, '10.10.50.10/32', '10.10.50.10/32 dev eth9'),
      ...editedFile(KUBEADM_YAML, 'maxPods: 42', 'maxPods: many'),
    },
    /cp-1, cp-2: haproxy rejects .*\[deploy\S+haproxy\.cfg:9\].*htpchk.*keepalived rejects .*eth9.*kubeadm rejects deploy\/kubeadm\.yaml.*maxPods/s,
  ],
  [
    'systemd',
    {
      'deploy/common/etc/systemd/system/haproxy.service':
        '[Service]\nExecStart=/opt/lb/haproxy -db -f /etc/haproxy/haproxy.cfg\n',
    },
    /cp-1, cp-2: haproxy does not start with deploy\S+haproxy\.service:.*the lab has no \/opt\/lb\/haproxy/s,
  ],
  [
    'the controller-manager',
    editedFile(KUBEADM_YAML, 'leader-elect-lease-duration', 'lease-duration'),
    /kube-controller-manager does not start with deploy\/kubeadm\.yaml.*unknown flag: --lease-duration/s,
  ],
])('a file that %s rejects is bad input, and leaves no lab', async (program, change, words) => {
  const before = await remains();
  const topology = writeRepository(join(folder, program), change);
  const { exitCode, stderr } = await holdfast('up', '--topology', topology);
  expect(stderr).toMatch(words);
  expect(exitCode).toBe(3);
  expect(await remains()).toEqual(before);
});

test('files that start in production start in a lab, and their warnings are findings', async () => {
  const edited = (path: string, ...edits: readonly (readonly [string, string])[]): RepositoryFiles => ({
    [path]: edits.reduce((text, edit) => text.replace(...edit), editedFile(path, '', '')[path] ?? ''),
  });
  const topology = writeRepository(join(folder, 'warnings'), {
    ...editedFile(
      'lab.yaml',
      'dns: none\nhosts:',
      'hosts:\n  - { name: w-1, address: 10.10.50.21, roles: [node] }',
    ),
    ...edited(KEEPALIVED_CONF, ['script_user root', 'script_user deploy'], ['advert_int', 'advert_in']),
    ...editedFile(HAPROXY_CFG, 'listen api', 'global\n  maxconn 600000\nlisten api'),
    ...edited(
      KUBEADM_YAML,
      ['networking: {', 'certificatesDir: /etc/kubernetes/ssl\nnetworking: { dnsDomain: prod.test,'],
      ['localAPIEndpoint', 'nodeRegistration: { kubeletExtraArgs: { cloud-provider: external } }\n$&'],
      ['maxPods', 'maxPod'],
    ),
  });
  const reports = ['--reports', join(folder, 'reports')];
  const ran = await holdfast('run', 'kill-apiserver', '--topology', topology, '--json', ...reports);
  const { userFiles } = JSON.parse(ran.stdout) as RunResultFile;
  const found = userFiles?.findings.map(({ id, files = [] }) => `${id} ${files.join()}`);
  expect(found?.filter((one) => /^\S*(ignored|ignores)\S* .*keepalived/.test(one))).toEqual([
    `setting-ignored ${KEEPALIVED_CONF}:16`,
  ]);
  expect(found).toContain(`lab-adds-requirement ${KEEPALIVED_CONF}:3`);
  expect(found).toContain(`program-ignores-setting ${KUBEADM_YAML}:19`);
  expect(ran.exitCode).toBe(1);
});

describe("a lab with the user's files", () => {
  const repository = join(folder, 'repository');
  const SCHEDULER = `apiVersion: v1
kind: Pod
metadata: { name: kube-scheduler, namespace: kube-system, labels: { component: kube-scheduler, tier: control-plane } }
spec:
  hostNetwork: true
  containers:
    - name: kube-scheduler
      image: registry.prod.test/kube-scheduler:v1.34.3
      imagePullPolicy: Always
      command: [kube-scheduler, --kubeconfig=/etc/kubernetes/scheduler.conf, --profiling=false]
      volumeMounts: [{ name: login, mountPath: /etc/kubernetes/scheduler.conf }]
  volumes: [{ name: login, hostPath: { path: /etc/kubernetes/scheduler.conf } }]
`;
  const FILES = {
    'deploy/common/etc/kubernetes/manifests/kube-scheduler.yaml': SCHEDULER,
    'deploy/common/etc/sysctl.d/50-prod.conf': 'net.ipv4.ip_nonlocal_bind = 1\nvm.swappiness = 7\n',
    'deploy/common/etc/systemd/system-preset/50-prod.preset': 'disable keepalived.service\n',
    'deploy/common/etc/systemd/system/own.service':
      '[Service]\nExecStart=/bin/sleep infinity\n[Install]\nWantedBy=multi-user.target\n',
  };
  const routes = async (): Promise<string> =>
    (await runLocal(['ip', '-4', 'route', 'show', 'table', 'all'])).stdout;
  const swappiness = (): string => readFileSync('/proc/sys/vm/swappiness', 'utf8');
  const onHost = async (script: string): Promise<string> =>
    (await holdfast('exec', 'cp-1', '--', 'sh', '-c', script)).stdout;
  const lab = { run: '', notes: '', routesBefore: '', swappinessBefore: '' };

  beforeAll(async () => {
    Object.assign(lab, { routesBefore: await routes(), swappinessBefore: swappiness() });
    const up = await holdfast('up', '--topology', writeRepository(repository, FILES), '--json');
    expect(up.exitCode, up.stderr).toBe(0);
    Object.assign(lab, { run: (JSON.parse(up.stdout) as { run: string }).run, notes: up.stderr });
  });

  afterAll(async () => {
    if (lab.run !== '') await holdfast('down', '--cluster', lab.run);
  });

  test('runs them with their interface, endpoint and settings', async () => {
    expect(await onHost('cat /etc/keepalived/keepalived.conf')).toBe(
      readFileSync(join(repository, KEEPALIVED_CONF), 'utf8'),
    );
    expect(await onHost('ip -4 -brief address')).toMatch(/^bond0\.50\S* +UP +10\.10\.50\.11\/24 *$/m);
    expect(await onHost('kubectl config view')).toContain('server: https://api.prod.test:443');
    expect(await onHost('kubectl get node cp-1 -o jsonpath={.status.capacity.pods}')).toBe('42\n');
    expect(await onHost('pgrep -a kube-scheduler')).toMatch(
      /^\d+ kube-scheduler --kubeconfig=\S+ --profiling=false\n$/,
    );
    expect(await onHost('systemctl is-active own haproxy keepalived')).toBe('active\n'.repeat(3));
    expect(await onHost('systemctl is-enabled own haproxy keepalived')).toBe('enabled\nenabled\ndisabled\n');
    expect(await onHost('cat /proc/sys/net/ipv4/ip_nonlocal_bind')).toBe('1\n');
    expect(lab.notes).toContain(
      'the lab overrides deploy/kubeadm.yaml: imageRepository of the ClusterConfiguration',
    );
  });

  test('leaves the routes and the kernel of the machine alone, and the machine takes no part in its network', async () => {
    const bridge = bridgeName(lab.run);
    expect(await routes()).toBe(lab.routesBefore);
    expect(swappiness()).toBe(lab.swappinessBefore);
    expect((await runLocal(['ip', 'address', 'show', 'dev', bridge])).stdout).toMatch(/^(?!.*inet).*NOARP/s);
    expect(readFileSync(`/proc/sys/net/ipv4/conf/${bridge}/rp_filter`, 'utf8')).toBe('1\n');
  });

  test('has hosts that stop answering at a power cut', async () => {
    const reports = ['--reports', join(folder, 'reports')];
    const injected = await holdfast('inject', 'power-off', 'cp-1', '--for', '5s', ...reports);
    expect(injected.exitCode, injected.stdout + injected.stderr).toBe(0);
  });

  test('is not used after an edit', async () => {
    const topology = writeRepository(repository, {
      ...FILES,
      ...editedFile(HAPROXY_CFG, 'fall 2', 'fall 3'),
    });
    const ran = await holdfast(
      'run',
      'kill-apiserver',
      '--topology',
      topology,
      '--reports',
      join(folder, 'reports'),
    );
    expect(ran.stderr).toContain(`the lab ${lab.run} is not used, because it was built before the change of`);
    expect(ran.stderr).toContain(
      `holdfast down --cluster ${lab.run} && holdfast run kill-apiserver --topology`,
    );
    expect(ran.exitCode).toBe(3);
  });
});
