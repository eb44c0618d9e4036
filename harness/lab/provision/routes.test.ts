import { expect, test } from 'vitest';
import { commandError } from './commands.ts';
import { routeOf } from './routes.ts';

const SETTINGS = {
  sources: ['http://source.test/debian', 'http://source.test/debian-security'],
  kubernetesVersion: 'v1.34.3',
};
const route = (url: string) => routeOf(url, SETTINGS);

test.each([
  ['http://source.test/debian/dists/bookworm/InRelease', 'debian/dists/bookworm/InRelease'],
  [
    'https://mirror.test/debian-security/pool/main/h/a_1%2bdeb12.deb',
    'debian-security/pool/main/h/a_1%2bdeb12.deb',
  ],
])("%s is fetched from the machine's own source", (url, path) => {
  expect(route(url)).toEqual({ kind: 'relay', url: `http://source.test/${path}` });
});

test.each([
  'http://source.test/debian/pool/../../private/key',
  'http://source.test/debian/pool/%2e%2e/%2e%2e/private',
  'http://source.test/debian/pool/a.deb?secret=1',
  'http://source.test/other/pool/a.deb',
  'https://git.production.test/ops/kubernetes.yaml',
  'https://get.helm.sh/helm-v3.19.0-linux-amd64.tar.gz',
  'not an address',
])('%s is refused', (url) => {
  expect(route(url)).toEqual({ kind: 'refused' });
});

test.each([
  ['https://pkgs.k8s.io/core:/stable:/v1.30/deb/kubelet_1.30.1-1.1_all.deb', 'package'],
  ['https://pkgs.k8s.io/core%3a/stable%3a/v1.30/deb/InRelease', 'release'],
  ['https://pkgs.k8s.io/core:/stable:/v1.30/deb/Release.key', 'file'],
  ['https://apt.kubernetes.io/dists/kubernetes-xenial/main/binary-amd64/Packages', 'index'],
  ['https://download.docker.com/linux/ubuntu/gpg', 'file'],
  ['https://download.docker.com/linux/debian/dists/bookworm/stable/i18n/Translation-en', 'absent'],
  ['https://dl.k8s.io/release/stable.txt', 'text'],
])('%s gets a stand-in of the kind %s', (url, kind) => {
  expect(route(url).kind).toBe(kind);
});

test('the manifest of a pod network is empty, and the run says so', () => {
  const url = 'https://raw.githubusercontent.com/projectcalico/calico/v3.28.0/manifests/tigera-operator.yaml';
  expect(route(url)).toMatchObject({ kind: 'text', standIn: `an empty manifest for ${url}` });
});

test("a failed playbook is quoted from its failed task, with the ways out of the lab's limits", () => {
  const lines = [
    'TASK [optional] ****',
    'fatal: [cp-1]: FAILED! => harmless',
    '...ignoring',
    'fatal: [cp-3]: FAILED! => rescued',
    'TASK [base : install] ****',
    'fatal: [cp-1]: FAILED! => Could not detect which major revision of yum is in use',
    ...Array.from({ length: 40 }, () => 'ok: [cp-2]'),
    'TASK [join] ****',
    'fatal: [cp-2]: FAILED! => cp-1 has no token',
    'cp-3     : ok=5    changed=4    unreachable=0    failed=0    skipped=0    rescued=1',
  ];
  const { message, hint } = commandError('it failed', lines, {
    log: 'a.log',
    refused: () => ['https://a.test/b'],
  });
  expect(message).toMatch(/^it failed:\n {2}TASK \[base : install\]\n {2}fatal: .* yum /);
  expect(hint).toMatch(/family of RHEL.*\n.*no route to https:\/\/a\.test\/b.*\n.*a\.log/);
});
