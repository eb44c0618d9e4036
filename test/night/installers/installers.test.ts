// Real installers on blank hosts, and small wrong ones that must fail with their cause. All downloads come from the stand-in for the
// internet, or from this machine's package sources.
import { randomUUID } from 'node:crypto';
import { cpSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import Docker from 'dockerode';
import { afterAll, afterEach, expect, test, vi } from 'vitest';
import { stringify } from 'yaml';
import { runLocal } from '../../../harness/hosts/local.ts';
import { stateDirectory } from '../../../harness/hosts/state-directory.ts';
import { ensureImagesByName } from '../../../harness/lab/images/ensure-images.ts';
import { DEFAULT_PROFILE } from '../../../harness/lab/images/profiles/index.ts';
import { imageLogFolder } from '../../../harness/run/labs/prepare-images.ts';
import { silentProgress } from '../../../harness/util/progress.ts';
import { remains } from '../../support/clusters/machine-remains.ts';
import { type Ended, startHoldfast } from '../../support/holdfast-command.ts';
import { keptFolder } from '../../support/kept-folder.ts';
import { cacheOf, labOf, startSites } from './sites.ts';

const HOSTS = [
  { name: 'CP-1', address: '10.10.60.11' },
  { name: 'worker', address: '10.10.60.12' },
];
const PLAYBOOK = `- hosts: all
  become: true
  tasks:
    - lineinfile: { path: /etc/hosts, line: 10.10.60.99 edited }
    - modprobe: { name: br_netfilter }
    - sysctl: { name: net.ipv4.ip_nonlocal_bind, value: '1' }
    - reboot: { post_reboot_delay: 2 }
    - command: getent hosts edited api.prod.test
`;
const kubeadm = (flags = '') => [
  { hosts: 'cp-1', run: `kubeadm init ${flags} && kubeadm token create --print-join-command > join.sh` },
  { hosts: 'worker', run: 'bash join.sh' },
];

const internet = await startSites();
const before = await remains();

afterEach(async () => {
  vi.unstubAllEnvs();
  expect(await remains()).toEqual(before);
});
afterAll(() => internet.close());

async function run(folder: string, topology: string, scenario = 'power-off-vip-holder', flags = ['--fresh']) {
  const words = ['run', scenario, ...flags, '--topology', topology, '--retries', '0', '--reports', folder];
  const ended: Ended = await startHoldfast(stateDirectory(), ...words).ended;
  writeFileSync(join(folder, 'screen.txt'), ended.stdout + ended.stderr);
  const report = /^report: (.*)\/report\.html$/m.exec(ended.stdout)?.[1] ?? '';
  const read = (name: string): string => readFileSync(join(report, 'hosts', name), 'utf8');
  return { ...ended, screen: ended.stdout.replaceAll(/\s+/g, ' '), read };
}

function build(name: string, keys: object, files: Readonly<Record<string, string>> = {}, scenario?: string) {
  const folder = keptFolder(`installers/${name}`);
  mkdirSync(join(folder, 'repository'));
  for (const [file, text] of Object.entries({ ...files, 'lab.yaml': stringify({ hosts: HOSTS, ...keys }) }))
    writeFileSync(join(folder, 'repository', file), text);
  return run(folder, join(folder, 'repository/lab.yaml'), scenario);
}

test('kubeadm from packages survives a power cut', async () => {
  rmSync(cacheOf(internet), { recursive: true, force: true });
  const { exitCode, stdout, screen, read } = await run(keptFolder('installers/kubeadm'), labOf('kubeadm'));
  expect(exitCode, stdout).toBe(0);
  expect(screen).not.toContain('holdfast supplied');
  expect(read('downloads.jsonl')).toMatch(/kubelet_1\.34\.3.*"downloaded".*"sha256":"\w{64}"/);
  // The other hosts share that download, or ask whether the file is still the same.
  const whole = internet.requests.filter(({ headers }) => headers['if-none-match'] === undefined);
  expect(whole.filter(({ url }) => /prod-cdn.*\/kubelet_/.test(url))).toHaveLength(1);
});

/** Runs on a new lab, and then on its saved disks. A file makes the inputs new. */
async function runTwice(name: 'calico' | 'cilium', scenario: string, exitCode: number): Promise<string> {
  const folder = keptFolder(`installers/${name}`);
  cpSync(dirname(labOf(name)), join(folder, 'repository'), { recursive: true });
  writeFileSync(join(folder, 'repository/unique'), randomUUID());
  let screen = '';
  for (const isSaved of [false, true]) {
    const ended = await run(folder, join(folder, 'repository/lab.yaml'), scenario, []);
    screen = ended.screen;
    expect(ended.exitCode, ended.stdout).toBe(exitCode);
    expect(screen.includes('the lab booted from its disks')).toBe(isSaved);
    expect(screen).not.toMatch(/never ready|a download|Not restored|holdfast supplied/);
    expect(ended.stderr).not.toContain('kernel settings of this machine changed');
  }
  return screen;
}

test(
  'calico with kube-vip passes the short job, on a new lab and on its saved disks',
  { timeout: 3_600_000 },
  async () => {
    expect(await runTwice('calico', 'short', 0)).toMatch(/Not tested: .*CAP_SYS_TIME for kube-vip/);
  },
);

test(
  'cilium on one control-plane node gets its verdict, on a new lab and on its saved disks',
  { timeout: 3_600_000 },
  async () => {
    expect(await runTwice('cilium', 'kill-apiserver', 1)).toContain('There is only one control-plane node');
  },
);

test('commands find what Ubuntu and the RHEL family have, and pip installs another Ansible', async () => {
  const options = {
    docker: new Docker(),
    profile: DEFAULT_PROFILE,
    logDir: imageLogFolder(),
    progress: silentProgress,
  };
  const [debian] = await ensureImagesByName(options, ['debian']);
  const os = 'holdfast/other-systems:test';
  const flags = ['--network', 'host', '--build-arg', `DEBIAN_IMAGE=${debian}`, '--tag', os];
  await runLocal(['docker', 'build', ...flags, '-'], {
    stdin: readFileSync(join(import.meta.dirname, 'other-systems.Dockerfile')),
    env: { DOCKER_BUILDKIT: '0' },
    timeoutMs: 600_000,
  });
  const check = 'ssh deploy@worker bash /vagrant/check.sh';
  const provision = [
    // These are pins of kubespray v2.32.0, and Debian has other versions of both.
    'pip install --quiet --no-compile ansible-core==2.19.3 cryptography==50.0.1 && ansible --version',
    check,
    'ansible worker --inventory worker, --user deploy --become --module-name reboot',
    check,
  ];
  const files = { 'check.sh': readFileSync(join(import.meta.dirname, 'other-systems.sh'), 'utf8') };
  const { exitCode, screen, read } = await build('other-systems', { os, provision }, files);
  expect([exitCode, screen]).toEqual([3, expect.stringContaining('your commands left no cluster')]);
  expect(read('provision.log')).toMatch(/ansible \[core 2\.19\.3\][^]*python version = 3\.13/);
});

test('commands are not blamed if the gateway ends', async () => {
  // The stand-in runs on this machine, from where it can end the part of the gateway in the lab.
  internet.handlers.set('get.helm.sh/fatal', (_, response) => {
    const script = 'docker exec "$(docker ps --quiet --filter name=holdfast-gateway)" pkill -KILL -x node';
    void runLocal(['sh', '-c', script]).then(() => response.end());
  });
  const { exitCode, screen } = await build('gateway-ends', {
    os: 'debian:12',
    provision: ['curl -fsS https://get.helm.sh/fatal'],
  });
  expect(screen).toContain("holdfast's gateway has ended");
  expect(screen).not.toContain('provision[0]');
  expect(exitCode).toBe(4);
});

// Without externalAddress, the workers of k0s use the controller that made their token.
test('k0s from a script fails a power cut, because its workers bypass the VIP', async () => {
  const { screen, exitCode } = await run(keptFolder('installers/k0s'), labOf('k0s'));
  expect(screen).toContain('kubelet on worker-1 depends on cp-1 alone');
  expect(exitCode).toBe(1);
});

test('commands can do what installers do, and blank hosts get no cluster from holdfast', async () => {
  vi.stubEnv('NAMED', 'open-sesame').stubEnv('NOT_NAMED', 'x');
  internet.publish('mirror.prod.test/tool', 'real');
  const provision = [
    { run: 'echo "it is $NAMED"; test "$NAMED" = open-sesame -a -z "$NOT_NAMED"', with: ['NAMED'] },
    'test -z "$NAMED"; test -e /from-dockerfile',
    'ansible-playbook -i inventory.ini site.yml',
    {
      hosts: 'worker',
      run: 'test -z "$(command -v kubeadm containerd node)"; curl -f https://mirror.prod.test/tool > got',
    },
    'test "$(cat got)" = real',
  ];
  const keys = { os: 'debian:12', image: 'lab.Dockerfile', downloads: ['mirror.prod.test'] };
  const { exitCode, screen, read } = await build(
    'usual',
    { ...keys, names: { 'api.prod.test': '10.10.60.10' }, provision },
    {
      'inventory.ini':
        'CP-1 ansible_user=deploy ansible_port=2222\nb ansible_host=10.10.60.12 ansible_user=ubuntu\n',
      'site.yml': PLAYBOOK,
      'lab.Dockerfile': 'ARG HOST_IMAGE\nFROM $HOST_IMAGE\nCOPY site.yml /from-dockerfile\n',
    },
  );
  expect([exitCode, screen]).toEqual([3, expect.stringContaining('your commands left no cluster')]);
  expect(read('provision.log')).toContain('it is ***');
});

test('commands that hide a refused download get no cluster from holdfast', async () => {
  const hosts = HOSTS.map((host) => ({ ...host, roles: ['master', 'etcd'] }));
  const provision = ['curl -sf https://get.tool.test/ | sh'];
  const { exitCode, screen } = await build('refused', { hosts, vip: '10.10.60.10', provision });
  expect(screen).toMatch(
    /left no cluster.*refused https:\/\/get\.tool\.test\/.*downloads: \[get\.tool\.test\]/,
  );
  expect(exitCode).toBe(3);
});

test('commands that fail end the build with their last lines, and name the limit that they met', async () => {
  const { exitCode, screen } = await build('failing', {
    provision: [{ hosts: 'all', run: 'yum install tool' }],
  });
  expect(screen).toMatch(/on cp-1 failed with exit code 127:.*yum: command not found.*family of RHEL/);
  expect(exitCode).toBe(3);
});

test('commands that install no pod network fail with the reason of the nodes', async () => {
  const { exitCode, screen } = await build('no-network', { provision: kubeadm() });
  expect(screen).toMatch(/does not become ready.*cni plugin not initialized.*supply: \[pod-network\]/);
  expect(exitCode).toBe(3);
});

test('commands get a pod network and a DNS if supply names them, and the report says so', async () => {
  const keys = {
    provision: [
      { hosts: 'all', run: 'modprobe -a ip_vs ip_vs_rr; echo ip_vs > /etc/modules-load.d/ipvs.conf' },
      ...kubeadm('--skip-phases addon/coredns'),
      'curl -s https://get.tool.test/',
    ],
    supply: ['pod-network', 'dns'],
  };
  const { screen } = await build('supplied', keys, {}, 'kill-apiserver');
  expect(screen).toContain('Not tested: your pod network and DNS (holdfast supplied its own)');
  expect(screen).toContain('add this line to the topology: downloads: [get.tool.test]');
  expect(screen).toContain('your installer loads the kernel module ip_vs_rr');
  expect(screen).not.toContain('module ip_vs on');
});
